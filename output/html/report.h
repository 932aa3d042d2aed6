// SPDX-License-Identifier: Apache-2.0
// Report: the result of a command as text for a terminal, or as one HTML file with plots.
//
// The file loads nothing, since Chart.js is part of it. Every text is escaped, so names from the
// input stay text. Pure.
#pragma once

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "output/text/table.h"

namespace tessera::output {

struct Series {
  std::string name;
  std::vector<std::pair<double, double>> points = {};
  std::size_t color = 0, dash = 0;  // positions in a fixed list of styles
};

struct Plot {
  std::string title, x_axis, y_axis;
  std::vector<Series> series = {};
  bool log_x = false, log_y = false;
  bool lines = true;  // false: points
  /// The names of stacked bars of 100 %. Each series then has one point for each bar, whose x
  /// counts.
  std::vector<std::string> bars = {};
  /// Names for the x values 0, 1, 2 and so on, in place of numbers.
  std::vector<std::string> x_ticks = {};
};

struct Report {
  std::string title;
  std::vector<std::variant<std::string, Table>> parts = {};  // a string is a line of text
  std::vector<Plot> plots = {};
  std::string json = {};                   // what -o json prints
  std::vector<std::string> warnings = {};  // The terminal gets them on stderr.
  std::string answer = {};  // The HTML file opens with this sentence, and then the first plot.

  std::string text(bool headers) const;
  std::string html(const std::string& command) const;
};

}  // namespace tessera::output
