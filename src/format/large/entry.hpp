#pragma once

#include <optional>
#include <vector>

#include "format/key.hpp"
#include "format/large/upload_id.hpp"

namespace starling::format::large {

/// What a client has said about a value before its commit.
struct Declared {
  std::uint64_t bytes{};  ///< the least size that may be committed
  Bytes type{};           ///< applies unless the commit names one
  bool whole{};           ///< `bytes` is the size of the client's source, not just the end of a piece

  /// Returns whether a piece is a whole source whose size is known only when it ends.
  bool unsized() const { return whole && bytes == 0; }
  /// Keeps the larger size and the earlier type.
  void merge(const Declared& later);
  friend bool operator==(const Declared&, const Declared&) = default;
};

/// The write that the commits without a request id share. Unset until one of them may have taken effect.
struct SharedWrite {
  std::uint64_t request_id{};
  WallTime first_sent{};

  friend bool operator==(const SharedWrite&, const SharedWrite&) = default;
};

/// The record of an upload. It exists as long as the chunks do, so that the sweep can find them.
struct Entry {
  /// As `unused`: the client has aborted the upload.
  static constexpr WallTime aborted{1};
  /// As `commit`: none has begun.
  static constexpr std::uint64_t no_commit = 1;

  ring::Key key;          ///< of the value that it becomes, or became
  std::uint64_t bytes{};  ///< of the whole value, or stored before an abort; 0: the upload is open
  WallTime unused;        ///< when the sweep found the chunks unreferenced; 0: they may be in use
  bool restoring{};       ///< a restore is writing the chunks, and `unused` is the end of its lease
  Declared declared{};
  std::uint64_t fingerprint{};  ///< of request id and bytes, if one put with a request id sent them all
  bool sparse{};                ///< a piece was written more than `chunks_ahead_max` chunks past a gap
  bool withdrawn{};             ///< aborted after a commit began: closed to clients, but the key may need the chunks
  SharedWrite write{};
  /// The random id of the only commit. 0 after a second one, a restore, or a write by an older release.
  std::uint64_t commit{};
  bool landed{};  ///< a majority has held the manifest

  bool has_one_commit() const { return commit > no_commit; }
  /// Returns whether no write of the manifest can be in flight.
  bool is_final() const { return has_one_commit() && landed; }
  bool leased(WallTime now) const { return restoring && unused > now; }
  bool in_use() const { return unused.unix_ms == 0; }
  friend bool operator==(const Entry&, const Entry&) = default;
};

Bytes encode(const Entry& entry);
/// Fails with `malformed` for bytes that encode() did not make.
Result<Entry> decode_entry(BytesView bytes);
/// Merges concurrent writes. An abort wins, because it deletes chunks at once; otherwise the one that keeps them
/// longest.
Result<Entry> join_entries(const std::vector<Bytes>& siblings);

}  // namespace starling::format::large
