// SPDX-License-Identifier: Apache-2.0
// Record: the keys and values of one line, row or JSON object of Slurm, and how its values read.
//
// All forms become records, so one reader serves each subject. Keys match whatever their case and
// punctuation: RealMemory is real_memory. A wrong value throws Fault, which ends that record.
#pragma once

#include <cstdint>
#include <exception>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/document/value.h"

namespace tessera::ingest::slurm {

/// It never leaves this folder: see Site::attempt().
struct Fault : std::exception {
  explicit Fault(Error what) : error(std::move(what)) {}
  Error error;
};

struct Field {
  std::string key, text;  // the key as written; empty: the record lacks it
  int line = 0;

  bool given() const { return !key.empty(); }
  /// False for Slurm's words for nothing too: (null), N/A, None, Unknown.
  explicit operator bool() const;
  Field with(std::string_view part) const { return {key, std::string(part), line}; }
  [[noreturn]] void refuse(const std::string& detail) const;

  // Each gives nothing if the field is false.
  /// From `least` to 2^31 - 1. "2K" is 2048.
  std::optional<std::int64_t> count(std::int64_t least = 0) const;
  /// "62.50G" in bytes. `unit`: of a number without K, M, G, T or P.
  std::optional<std::int64_t> size(std::int64_t unit = std::int64_t{1} << 20) const;
  /// "90" (minutes), "1:30:00", "2-12". Nothing for no limit too.
  std::optional<std::int64_t> seconds() const;
  /// "2026-01-05T10:00:00", or seconds since the epoch, in nanoseconds.
  std::optional<std::int64_t> instant() const;
  bool is_yes() const;
};

class Record {
 public:
  Record() = default;
  /// Lists of scalars are joined with commas, and {set, number} is its number.
  explicit Record(reader::Value object);

  /// A later field replaces an earlier one.
  void set(Field field);
  /// Adds the fields that it lacks.
  void add_defaults(const Record& defaults) {
    fields_.insert(defaults.fields_.begin(), defaults.fields_.end());
  }
  /// `keys`: in lower case, with blanks between. The first that has a value, else one that is
  /// given.
  const Field& operator[](std::string_view keys) const;
  /// Refuses other keys. `known`: as people write them, with blanks between.
  void allow(std::string_view known) const;

 private:
  std::map<std::string, Field, std::less<>> fields_;
};

/// In lower case, letters and digits only.
std::string plain_key(std::string_view key);
/// Without the empty parts, unless `keep_empty`.
std::vector<std::string> split(std::string_view text, std::string_view separators,
                               bool keep_empty = false);
/// As a shell reads them: quotes hold blanks, and a word that begins with # ends the line.
std::vector<std::string> shell_words(std::string_view line);

/// The lines of a text, without their ends.
struct Lines {
  std::string_view rest;
  int number = 0;  // of `line`
  std::string_view line = {};

  bool next();
  /// Without the blanks around it.
  std::string_view trimmed() const;
};

}  // namespace tessera::ingest::slurm
