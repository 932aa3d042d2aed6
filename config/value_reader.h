// SPDX-License-Identifier: Apache-2.0
// ValueReader: typed values of a file that people write by hand, such as the configuration.
//
// Each fault is collected with its file, line and field, and the reading goes on. `field` and
// `path` are the names that a message shows.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/form.h"
#include "model/document/sink.h"

namespace tessera::config {

class ValueReader : public reader::Sink {
 public:
  explicit ValueReader(std::string_view file) : file_(file) {}

  void error(Error error) override;
  std::vector<Error> take_errors() { return std::exchange(errors_, {}); }
  std::size_t error_count() const { return errors_.size(); }
  const std::string& file() const { return file_; }

  /// "levels[3]"
  static std::string numbered(const std::string& path, std::size_t i);
  Where where(reader::Value at, const std::string& field) const;
  void report(reader::Value at, const std::string& field, std::string message);
  void unknown(reader::Value entry, const std::string& path, const std::vector<std::string>& known);
  /// False, and reported, unless it is a map with only `known` keys and all `required` ones.
  bool is_map(reader::Value value, const std::string& path, const std::vector<std::string>& known,
              const std::vector<std::string>& required = {});
  std::string text(reader::Value value, const std::string& field);
  /// Entries of the sequence at `field`; reports anything else.
  std::vector<reader::Value> entries(reader::Value value, const std::string& field);
  /// A whole number within the range, or a position among the choices; anything else is reported.
  std::optional<std::int64_t> number(reader::Value value, const std::string& field, Range range);
  std::optional<std::int64_t> choice(reader::Value value, const std::string& field,
                                     const std::vector<std::string>& choices);
  std::optional<double> real(reader::Value value, const std::string& field, double least,
                             double most);
  /// Returns the number that the form gives to the value. An empty duration counts as absent.
  std::optional<std::int64_t> in_form(reader::Value value, const std::string& field,
                                      const Form& form);
  /// Of a number or a duration.
  std::optional<double> seconds(reader::Value value, const std::string& field);

 private:
  std::string file_;
  std::vector<Error> errors_;
};

}  // namespace tessera::config
