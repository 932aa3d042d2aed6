// SPDX-License-Identifier: Apache-2.0
#include "output/html/report.h"

#include <array>
#include <nlohmann/json.hpp>
#include <span>
#include <string_view>

#include "output/html/page.h"
#include "output/json/json_text.h"
#include "topology/text/printable.h"

namespace tessera::output {
namespace {

constexpr std::string_view kPageHead = R"(<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'">
)";

constexpr std::string_view kDrawPlots = R"(
Chart.defaults.color = getComputedStyle(document.body).color;
Chart.defaults.borderColor = "#80808040";
for (const canvas of document.querySelectorAll("canvas")) {
  const plot = JSON.parse(canvas.dataset.plot);
  if (plot.xTicks) plot.options.scales.x.ticks = { stepSize: 1, callback: (x) => plot.xTicks[x] };
  new Chart(canvas, plot);
}
)";

/// For elements and for attributes in single quotes.
std::string html_text(std::string_view text) {
  std::string out;
  for (const char c : text) {
    out += c == '&'    ? "&amp;"
           : c == '<'  ? "&lt;"
           : c == '>'  ? "&gt;"
           : c == '\'' ? "&#39;"
                       : std::string(1, c);
  }
  return out;
}

std::string element(const std::string& tag, std::string_view text, const char* attributes = "") {
  return "<" + tag + attributes + ">" + html_text(printable(text)) + "</" + tag + ">";
}

/// JSON has "<" only in strings, where it could end the script.
std::string script_json(std::string_view json) {
  std::string out;
  for (const char c : json) out += c == '<' ? "\\u003c" : std::string(1, c);
  return out;
}

std::string table_html(const Table& table) {
  const auto align = [&](std::size_t column) {
    return table.columns()[column].align == Table::Align::kRight ? " class='number'" : "";
  };
  std::string out = "<table>\n<tr>";
  for (std::size_t i = 0; i < table.columns().size(); ++i)
    out += element("th", table.columns()[i].header, align(i));
  for (std::size_t row = 0; row < table.rows(); ++row) {
    out += "</tr>\n<tr>";
    for (std::size_t i = 0; i < table.row(row).size(); ++i)
      out += element("td", table.row(row)[i], align(i));
  }
  return out + "</tr>\n</table>";
}

/// People with color blindness can tell these colors apart.
constexpr std::array kPlotColors = {"#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00",
                                    "#56b4e9", "#808080", "#505050", "#c0c0c0"};

void stack_as_bars(const Plot& plot, nlohmann::ordered_json& chart) {
  chart["type"] = "bar";
  for (const std::string& name : plot.bars) chart["data"]["labels"].push_back(printable(name));
  for (auto& set : chart["data"]["datasets"]) {
    for (auto& point : set["data"]) point = point[0].get<double>();
    set.update(
        {{"backgroundColor", set["borderColor"]}, {"borderWidth", 0}, {"maxBarThickness", 48}});
  }
  auto& options = chart["options"];
  options["indexAxis"] = "y";
  options["scales"]["x"].update({{"stacked", true}, {"max", 100}});
  options["scales"]["y"] = {{"type", "category"}, {"stacked", true}};
  options["plugins"]["legend"]["labels"] = {{"boxWidth", 12}, {"boxHeight", 12}};
}

/// The configuration of Chart.js.
std::string plot_json(const Plot& plot) {
  using Tree = nlohmann::ordered_json;
  // The legend draws its line of 28 pixels forth and back. These dashes coincide on both ways.
  const std::array<std::vector<double>, 3> dashes = {{{}, {8, 4}, {2, 3.4}}};
  Tree out{{"type", "scatter"}};
  Tree& sets = out["data"]["datasets"] = Tree::array();
  for (const Series& series : plot.series) {
    if (series.points.empty()) continue;
    const char* color = kPlotColors[series.color % kPlotColors.size()];
    sets.push_back({{"label", printable(series.name)},
                    {"data", series.points},
                    {"borderColor", color},
                    {"backgroundColor", plot.lines ? "#00000000" : color},
                    {"borderDash", dashes[series.dash % dashes.size()]},
                    {"borderWidth", 2},
                    {"showLine", plot.lines},
                    {"pointRadius", plot.lines && series.points.size() > 1 ? 0 : 5},
                    {"pointHitRadius", 5}});
  }
  Tree& options = out["options"] = {{"animation", false}, {"maintainAspectRatio", false}};
  const auto axis = [](const std::string& title, bool log) {
    return Tree{{"type", log ? "logarithmic" : "linear"},
                {"title", {{"display", true}, {"text", title}}}};
  };
  options["scales"] = {{"x", axis(plot.x_axis, plot.log_x)}, {"y", axis(plot.y_axis, plot.log_y)}};
  options["scales"]["y"]["beginAtZero"] = plot.lines && !plot.log_y;
  options["plugins"]["legend"]["labels"] = {{"boxWidth", 28}, {"boxHeight", plot.lines ? 0 : 8}};
  if (!plot.x_ticks.empty()) out["xTicks"] = plot.x_ticks;
  if (!plot.bars.empty()) stack_as_bars(plot, out);
  return json_line(out);
}

std::string plots_html(std::span<const Plot> plots) {
  std::string out = "<div class='plots'>\n";
  for (const Plot& plot : plots) {
    out += "<section>" + element("h2", plot.title) + "<div><canvas role='img' aria-label='" +
           html_text(plot.title) + "' data-plot='" + html_text(plot_json(plot)) +
           "'></canvas></div></section>\n";
  }
  return out + "</div>\n";
}

}  // namespace

std::string Report::text(bool headers) const {
  std::string out;
  for (const auto& part : parts) {
    const Table* table = std::get_if<Table>(&part);
    out += table != nullptr ? table->text(headers) : printable(std::get<std::string>(part)) + "\n";
  }
  return out;
}

std::string Report::html(const std::string& command) const {
  std::string out(kPageHead);
  out.append("<style>\n").append(page_file("style.css")->bytes).append("</style>\n");
  out += element("title", title) + "\n" + element("h1", title) + "\n" +
         element("p", answer, " class='answer'") + "\n";
  for (const std::string& warning : warnings) out += element("p", "Warning: " + warning + ".");
  const std::size_t leading = std::min<std::size_t>(1, plots.size());
  out += plots_html(std::span(plots).first(leading)) + element("pre", command) + "\n";
  for (const auto& part : parts) {
    const Table* table = std::get_if<Table>(&part);
    out +=
        (table != nullptr ? table_html(*table) : element("p", std::get<std::string>(part))) + "\n";
  }
  out += plots_html(std::span(plots).subspan(leading));
  out += "<script type=\"application/json\" id=\"tessera-data\">\n" + script_json(json);
  out.append("</script>\n<script>\n")
      .append(page_file("chart.js")->bytes)
      .append("\n</script>\n<script>");
  return out.append(kDrawPlots).append("</script>\n</html>\n");
}

}  // namespace tessera::output
