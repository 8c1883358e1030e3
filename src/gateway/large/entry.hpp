#pragma once

#include <optional>
#include <vector>

#include "gateway/large/upload_id.hpp"
#include "ring/key.hpp"

namespace starling::gateway::large {

/// The record of an upload. It exists as long as the chunks do, so that the sweep can find them.
struct Entry {
  /// As `unused`: the client has aborted the upload.
  static constexpr WallTime aborted{1};

  ring::Key key;          ///< of the value that it becomes, or became
  std::uint64_t bytes{};  ///< of the whole value; 0: the client has not ended the upload yet
  WallTime unused;        ///< when the sweep found the chunks unreferenced; 0: they may be in use

  bool in_use() const { return unused.unix_ms == 0; }
  friend bool operator==(const Entry&, const Entry&) = default;
};

Bytes encode(const Entry& entry);
/// Fails with `malformed` for bytes that encode() did not make.
Result<Entry> decode_entry(BytesView bytes);
/// Merges the siblings of a concurrent commit and sweep, in favour of keeping the chunks.
Result<Entry> join_entries(const std::vector<Bytes>& siblings);

}  // namespace starling::gateway::large
