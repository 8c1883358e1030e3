#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

/// The lines of an export, each a JSON object. docs/operations.md describes them.
namespace starling::cli {

/// The first line.
struct ExportBegins {
  std::string cluster;                              ///< its id
  std::optional<std::vector<std::string>> buckets;  ///< none: all
  friend bool operator==(const ExportBegins&, const ExportBegins&) = default;
};

struct ExportedKey {
  std::string bucket;  ///< empty: the default one
  std::string key;
  std::vector<std::string> values;
  std::vector<std::uint64_t> large{};  ///< sizes of further values, whose pieces follow in this order
  friend bool operator==(const ExportedKey&, const ExportedKey&) = default;
};

/// The next bytes of a key's large values.
struct ExportedPiece {
  /// None: a value was replaced while it was read. What was said of the key is void, and it comes again.
  std::optional<std::string> bytes;
  friend bool operator==(const ExportedPiece&, const ExportedPiece&) = default;
};

/// All before this line has been written. An export that was interrupted goes on from the last one of these.
struct ExportReached {
  std::uint64_t keys{};  ///< so far
  std::size_t bucket{};  ///< place in ExportBegins::buckets
  std::string cursor;    ///< of the scan of this bucket; empty: from its start
  friend bool operator==(const ExportReached&, const ExportReached&) = default;
};

/// The last line, without which the export is not whole.
struct ExportEnds {
  std::uint64_t keys{};
  friend bool operator==(const ExportEnds&, const ExportEnds&) = default;
};

using ExportLine = std::variant<ExportBegins, ExportedKey, ExportedPiece, ExportReached, ExportEnds>;

/// Each ends in LF.
std::string line_of(const ExportBegins& begins);
std::string line_of(const ExportedKey& key);
std::string line_of(const ExportedPiece& piece);
std::string line_of(const ExportReached& reached);
std::string line_of(const ExportEnds& ends);

/// Of a text without its end. An error says what is wrong, to be said after "line 7 ".
std::expected<ExportLine, std::string> read_export_line(std::string_view text);

/// If it is no key and no piece, as far as its first bytes tell.
bool marks_place(std::string_view text);
bool is_piece(std::string_view text);

}  // namespace starling::cli
