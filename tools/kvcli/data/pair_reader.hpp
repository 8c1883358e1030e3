#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <vector>

/// Parses tab-separated keys and values, including Windows and spreadsheet formats.
namespace starling::cli {

enum class Quotes {
  kept,         ///< quotes are ordinary characters
  spreadsheet,  ///< quotes enclose fields, and a doubled quote is a literal one
};

struct Row {
  std::size_t line{};  ///< from 1
  std::vector<std::string> fields;
};

/// Splits text into rows of at most `columns` tab-separated fields, skipping empty rows. Lines end in LF or CR LF, or
/// in CR if the text has no LF and `encoding` is not "bytes". Without `encoding`, accepts raw bytes, UTF-8, and UTF-16
/// with a byte-order mark. Errors name the line and the remedy.
std::expected<std::vector<Row>, std::string> rows_of(std::string text, std::size_t columns, Quotes quotes,
                                                     const std::string& encoding = {});

/// Returns a warning about the first row that is not UTF-8, or an empty string.
std::string not_utf8(const std::vector<Row>& rows);

}  // namespace starling::cli
