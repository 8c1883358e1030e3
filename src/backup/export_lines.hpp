#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/value_type.hpp"

/// The lines of an export, each a JSON object. docs/reference/formats.md describes them.
namespace starling::backup {

/// The first line.
struct ExportHeader {
  std::string cluster;                              ///< its id
  std::optional<std::vector<std::string>> buckets;  ///< none: all
  bool items{};                                     ///< they come first, and older programs refuse the export
  std::chrono::milliseconds version_lead{};         ///< see backup/version_lead.hpp
  friend bool operator==(const ExportHeader&, const ExportHeader&) = default;
};

struct ExportedKey {
  std::string bucket;  ///< empty: the default one
  std::string key;
  std::vector<std::string> values;
  std::vector<std::uint64_t> large{};        ///< sizes of further values, whose pieces follow in this order
  std::vector<std::string> content_types{};  ///< of `values`, then of `large`; may be empty if none has one
  std::vector<std::uint64_t> expires_ms{};   ///< likewise, their deadlines; 0: never
  std::uint64_t atomic_version{};            ///< not 0: an atomic key, with one value
  ValueType type{};                          ///< of that value, which is in its stored form
  std::string collection{};                  ///< not empty: an item, whose sort key is `key`
  // Only in the records of /v1/batch/put, which an import also takes.
  std::vector<std::uint64_t> ttls_ms{};  ///< in place of `expires_ms`; 0: never
  bool has_context{};

  std::string_view content_type(std::size_t index) const {
    return index < content_types.size() ? content_types[index] : std::string_view();
  }
  std::uint64_t deadline(std::size_t index) const { return index < expires_ms.size() ? expires_ms[index] : 0; }
  friend bool operator==(const ExportedKey&, const ExportedKey&) = default;
};

/// The next bytes of a key's large values.
struct ExportedPiece {
  /// Nothing retracts the key, because it was replaced while it was read. Its new values follow.
  std::optional<std::string> bytes;
  friend bool operator==(const ExportedPiece&, const ExportedPiece&) = default;
};

/// Vouches for all lines before it. An interrupted export resumes from the last one.
struct ExportCheckpoint {
  std::uint64_t keys{};  ///< so far
  std::size_t bucket{};  ///< counts through ExportHeader::buckets for items if any, plain keys and atomic ones
  std::string cursor;    ///< of the scan of this bucket; empty: from its start
  friend bool operator==(const ExportCheckpoint&, const ExportCheckpoint&) = default;
};

/// The last line, without which the export is incomplete.
struct ExportTrailer {
  std::uint64_t keys{};
  friend bool operator==(const ExportTrailer&, const ExportTrailer&) = default;
};

using ExportLine = std::variant<ExportHeader, ExportedKey, ExportedPiece, ExportCheckpoint, ExportTrailer>;

/// Encodes a line, including its LF.
std::string line_of(const ExportHeader& header);
std::string line_of(const ExportedKey& key);
std::string line_of(const ExportedPiece& piece);
std::string line_of(const ExportCheckpoint& checkpoint);
std::string line_of(const ExportTrailer& trailer);

/// Shows what an import takes, for the end of a refusal.
inline constexpr std::string_view expected_record_form =
    R"(a record is one JSON object, on a line or in an array: {"key":"ann","value":"milk"} or )"
    R"({"key":"ann","values":["milk","tea"]}, optionally with "bucket", "collection", "content_types", and )"
    R"("ttl_ms" or "expires_ms")";

/// Parses a line without its line end. An error continues the phrase "line 7 ".
std::expected<ExportLine, std::string> read_export_line(std::string_view text);

/// Returns whether the first bytes are those of a header, checkpoint or trailer.
bool is_marker(std::string_view text);
bool is_piece(std::string_view text);

}  // namespace starling::backup
