#include "kvcli/data/pair_reader.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "base/utf8.hpp"
#include "os/text_encoding.hpp"

namespace starling::cli {
namespace {

constexpr std::size_t legible_bytes_max = 60;

std::expected<std::string, std::string> decoded_by_mark(std::string text) {
  const auto saved = os::detect_encoding(text);
  if (!saved) return std::unexpected(saved.error());
  text.erase(0, saved->mark_bytes);
  if (saved->encoding == os::Encoding::bytes) return text;
  if (auto utf8 = os::from_utf16(text, saved->encoding)) return *std::move(utf8);
  return std::unexpected("the text begins as UTF-16 and is damaged: save it as UTF-8");
}

std::expected<std::string, std::string> decoded(std::string text, const std::string& encoding) {
  if (encoding == "bytes") return text;
  auto utf8 = encoding.empty() ? decoded_by_mark(std::move(text)) : os::from_named(std::move(text), encoding);
  if (utf8 && utf8->find('\n') == utf8->npos) std::ranges::replace(*utf8, '\r', '\n');
  return utf8;
}

bool is_control(unsigned char byte) { return byte < ' ' || byte == 0x7F; }

class Reader {
 public:
  Reader(std::string_view text, std::size_t columns, Quotes quotes) : rest_(text), columns_(columns), quotes_(quotes) {}

  std::expected<std::vector<Row>, std::string> rows() {
    std::vector<Row> rows;
    while (!rest_.empty()) {
      Row row{line_, {}};
      if (auto read = quotes_ == Quotes::kept ? plain(row) : quoted(row); !read) return std::unexpected(read.error());
      if (!std::ranges::all_of(row.fields, [](auto& field) { return field.find_first_not_of('\t') == field.npos; }))
        rows.push_back(std::move(row));
    }
    return rows;
  }

 private:
  using Read = std::expected<void, std::string>;

  /// Consumes and returns the rest of the line, without its terminator.
  std::string_view take_line() {
    const std::size_t end = rest_.find('\n');
    std::string_view line = rest_.substr(0, end);
    rest_.remove_prefix(end == rest_.npos ? rest_.size() : end + 1);
    ++line_;
    if (end != rest_.npos && line.ends_with('\r')) line.remove_suffix(1);
    return line;
  }

  /// Reads an unquoted row. The last field takes the rest of the line.
  Read plain(Row& row) {
    std::string_view line = take_line();
    while (row.fields.size() + 1 < columns_ && line.find('\t') != line.npos) {
      row.fields.emplace_back(line.substr(0, line.find('\t')));
      line.remove_prefix(line.find('\t') + 1);
    }
    row.fields.emplace_back(line);
    return {};
  }

  Read quoted(Row& row) {
    for (bool more = true; more;) {
      std::string field;
      if (rest_.starts_with('"'))
        if (Read read = within_quotes(field); !read) return read;
      const std::size_t end = std::min(rest_.find_first_of("\t\n"), rest_.size());
      more = end < rest_.size() && rest_[end] == '\t';
      if (more) {
        field += rest_.substr(0, end);
        rest_.remove_prefix(end + 1);
      } else {
        field += take_line();
      }
      row.fields.push_back(std::move(field));
    }
    while (row.fields.size() > columns_ && row.fields.back().empty()) row.fields.pop_back();
    if (row.fields.size() <= columns_) return {};
    return std::unexpected(fmt::format("line {} has {} columns, and {} {} read", row.line, row.fields.size(), columns_,
                                       columns_ == 1 ? "is" : "are"));
  }

  Read within_quotes(std::string& field) {
    const std::size_t begun = line_;
    for (std::size_t at = 1; at < rest_.size(); ++at) {
      if (rest_[at] == '"' && !rest_.substr(at + 1).starts_with('"')) {
        rest_.remove_prefix(at + 1);
        if (rest_.empty() || rest_.starts_with('\t') || rest_.starts_with('\n') || rest_.starts_with("\r\n")) return {};
        return std::unexpected(fmt::format("line {} has text after a closing quote", line_));
      }
      if (rest_[at] == '"') ++at;
      if (rest_[at] == '\n') ++line_;
      field += rest_[at];
    }
    return std::unexpected(fmt::format("line {} has a quote that is never closed", begun));
  }

  std::string_view rest_;
  std::size_t columns_;
  Quotes quotes_;
  std::size_t line_{1};
};

}  // namespace

std::expected<std::vector<Row>, std::string> rows_of(std::string text, std::size_t columns, Quotes quotes,
                                                     const std::string& encoding) {
  auto utf8 = decoded(std::move(text), encoding);
  if (!utf8) return std::unexpected(std::move(utf8).error());
  return Reader(*utf8, columns, quotes).rows();
}

std::string not_utf8(const std::vector<Row>& rows) {
  for (const Row& row : rows) {
    const auto field = std::ranges::find_if_not(row.fields, is_utf8);
    if (field == row.fields.end()) continue;
    const auto read = os::from_named(*field, "windows-1252");
    const bool legible = read && read->size() <= legible_bytes_max && std::ranges::none_of(*read, is_control);
    return fmt::format("line {} is not UTF-8: --encoding windows-1252 reads {} there", row.line,
                       legible ? fmt::format("'{}'", *read) : "what many Windows programs save");
  }
  return {};
}

}  // namespace starling::cli
