#pragma once

#include <cstdio>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "starling/types.hpp"

namespace starling::cli {

using Json = nlohmann::ordered_json;

/// Bytes as JSON has them: a string where they are UTF-8, else {"base64": "..."}.
Json json_bytes(std::string_view bytes);

/// Returns `text` for writing to stdout or stderr. On a terminal, control characters not in `keep` are escaped.
std::string escape_for(std::FILE* stream, std::string_view text, std::string_view keep = {});

/// Prints one line, escaped on a terminal.
void print_line(std::string_view text);
/// Prints one line of tab-separated fields, escaped on a terminal unless `raw`.
void print_fields(std::initializer_list<std::string_view> fields, bool raw);
/// To standard output as they are.
void print_bytes(std::string_view bytes);
void print_json(const Json& json);
/// Returns what `print` prints, as for a pipe, instead of sending it to standard output.
std::string capture_output(const std::function<void()>& print);
/// Prints to standard error, escaped on a terminal except for newlines.
void say(std::string_view words);
/// Prints to standard error as is. A message that cannot be written is dropped.
void say_bytes(std::string_view bytes);

/// Keeps files and sockets from taking the descriptors of closed standard streams. Using such a stream still fails.
void reserve_standard_streams();
/// Flushes standard output. Returns whether everything printed since the last call was written.
bool flush_output();

/// Lines of cells, padded into columns.
class Table {
 public:
  explicit Table(std::vector<std::string> header) : rows_{std::move(header)} {}
  void add(std::vector<std::string> row);
  void print() const;

 private:
  std::vector<std::vector<std::string>> rows_;
};

}  // namespace starling::cli
