#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "base/error.hpp"

/// The body of a batch (docs/develop/http.md): a JSON array, a page of a list, or a JSON object a line, as
/// `kvcli export` writes them.
namespace starling::gateway::http {

struct BatchItem {
  std::string place;            ///< "line 7": for messages
  std::optional<Bytes> bucket;  ///< none: that of the whole batch
  Bytes key;
  std::vector<Bytes> values;                         ///< several are siblings
  std::vector<Bytes> content_types;                  ///< one for each value
  std::optional<Bytes> context;                      ///< what the writer has seen
  std::vector<std::uint64_t> ttls_ms;                ///< one for each value, 0 for never; empty: the batch's
  std::vector<std::uint64_t> expires_ms;             ///< likewise, the deadlines of an export
  std::map<std::size_t, std::uint64_t> own_ttls_ms;  ///< of values that have their own, by index
  bool has_large_value{};                            ///< a value names a path in place of its bytes
};

struct BatchItems {
  bool are_lines{};  ///< rather than one JSON document
  std::vector<BatchItem> items;
  std::optional<Bytes> bucket{};  ///< of a page of a list
};

/// Decodes all items, or fails with the position of the first invalid one. In /v2 an item may be an entry that
/// was read, and a time to live may not be 0.
Result<BatchItems> read_batch_items(BytesView body, bool is_v2);

}  // namespace starling::gateway::http
