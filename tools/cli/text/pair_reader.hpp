#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <vector>

/// Lines of keys and values as people, Windows tools and spreadsheets save them.
namespace starling::cli {

enum class Quotes {
  kept,         ///< a character like any other
  spreadsheet,  ///< around a field they are not its own, and two of them within it are one
};

struct Row {
  std::size_t line{};  ///< from 1
  std::vector<std::string> fields;
};

/// The rows of a text, cut at its tabs into at most `columns` fields. Rows without anything but tabs are left out.
/// Lines end in LF or CR LF, or in CR where there is no LF. Without an `encoding` the text is bytes or UTF-8, or UTF-16
/// with its byte-order mark; "bytes" is no text, and has lines that end in LF or CR LF. An error names the line and
/// what to do.
std::expected<std::vector<Row>, std::string> rows_of(std::string text, std::size_t columns, Quotes quotes,
                                                     const std::string& encoding = {});

/// What it is that the first row which is not UTF-8 may say. Empty: there is none.
std::string not_utf8(const std::vector<Row>& rows);

}  // namespace starling::cli
