// SPDX-License-Identifier: Apache-2.0
#include "output/html/page.h"

#include <map>

namespace tessera::embedded {
std::string_view chart_js();
std::string_view style_css();
std::string_view page_index_html();
std::string_view page_icon_svg();
std::string_view page_page_css();
std::string_view page_dom_js();
std::string_view page_main_js();
std::string_view page_painter_js();
std::string_view page_queues_js();
std::string_view page_racks_js();
std::string_view page_details_js();
std::string_view page_requests_js();
std::string_view page_workloads_js();
}  // namespace tessera::embedded

namespace tessera::output {

std::optional<PageFile> page_file(std::string_view name) {
  constexpr std::string_view kScript = "text/javascript; charset=utf-8",
                             kStyle = "text/css; charset=utf-8";
  static const std::map<std::string_view, PageFile> kFiles = {
      {"chart.js", {kScript, embedded::chart_js()}},
      {"style.css", {kStyle, embedded::style_css()}},
      {"index.html", {"text/html; charset=utf-8", embedded::page_index_html()}},
      {"icon.svg", {"image/svg+xml", embedded::page_icon_svg()}},
      {"page.css", {kStyle, embedded::page_page_css()}},
      {"dom.js", {kScript, embedded::page_dom_js()}},
      {"main.js", {kScript, embedded::page_main_js()}},
      {"painter.js", {kScript, embedded::page_painter_js()}},
      {"queues.js", {kScript, embedded::page_queues_js()}},
      {"details.js", {kScript, embedded::page_details_js()}},
      {"requests.js", {kScript, embedded::page_requests_js()}},
      {"racks.js", {kScript, embedded::page_racks_js()}},
      {"workloads.js", {kScript, embedded::page_workloads_js()}},
  };
  const auto file = kFiles.find(name);
  return file == kFiles.end() ? std::nullopt : std::optional(file->second);
}

}  // namespace tessera::output
