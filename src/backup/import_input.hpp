#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "backup/export_file.hpp"

namespace starling::backup {

/// Yields the records of an import: the lines of an export, or the elements of JSON arrays in any layout.
class ImportInput {
 public:
  using Record = os::LineReader::Line;

  explicit ImportInput(ExportReader& lines) : lines_(lines) {}

  /// Returns the next record, or nothing at the end. Elements are numbered like lines, from 1.
  Outcome<std::optional<Record>> next();
  /// Returns what messages call a record: "line" or "element".
  std::string_view unit() const { return is_array_.value_or(false) ? "element" : "line"; }

 private:
  /// Consumes the current line up to the end of an element, and returns that element if it is complete.
  Outcome<std::optional<Record>> next_element();

  ExportReader& lines_;
  std::optional<bool> is_array_;  ///< known from the first character
  Record line_;
  std::size_t offset_{};  ///< in `line_`
  std::size_t depth_{};   ///< of brackets and braces
  std::string element_;
  std::size_t elements_{};
};

}  // namespace starling::backup
