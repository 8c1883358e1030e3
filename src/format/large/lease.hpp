#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "format/large/content.hpp"
#include "format/large/entry.hpp"

namespace starling::format::large {

/// The requests that a Lease makes of a cluster. One that fails reports that to the lease's owner, and does not
/// continue.
struct LeaseRequests {
  using Next = std::function<void()>;
  using OnRead = std::function<void(const std::vector<Bytes>& values, const Bytes& context)>;

  std::function<void(const ring::Key&, OnRead)> get;
  std::function<void(const ring::Key&, const Bytes& value, const Bytes& context, Next)> put;
  std::function<WallTime()> now;
};

/// Protects the chunks of a large value while a restore or a link writes them under their original upload id.
///
/// The sweep may be deleting these very chunks. So the writer first leases the upload's entry and then writes every
/// chunk with a new dot. The sweep reads a chunk, checks that the entry is unchanged, and deletes with the context of
/// that read, which cannot cover the new dot. A value that the key still has needs no lease.
class Lease {
 public:
  using Next = LeaseRequests::Next;

  /// `referenced`: the key has this value now.
  Lease(ring::Key key, const Manifest& value, bool referenced);

  /// Only reads the entry, for is_in_use().
  void inspect(const LeaseRequests& cluster, const Next& next);
  /// Leases the entry, and registers the upload in the index.
  void take(const LeaseRequests& cluster, const Next& next);
  /// Returns whether the sweep leaves the chunks alone even without a lease, so that intact ones need not be written.
  bool is_in_use() const { return in_use_; }
  /// Marks the entry as in use. Continues with false if the lease has expired or the upload was aborted; the manifest
  /// must not be written then.
  void end(const LeaseRequests& cluster, const std::function<void(bool held)>& next);
  /// Records that a majority holds the manifest, and that it has only the one write with this hash. The chunks can then
  /// be deleted as soon as the value is replaced. Does nothing if the upload was in use before the lease.
  void finalize(const LeaseRequests& cluster, std::uint64_t write_hash, const Next& next);

 private:
  void read_entry(const LeaseRequests& cluster, const Next& next);
  void write_entry(const LeaseRequests& cluster, Entry entry, const Next& next);
  void add_to_index(const LeaseRequests& cluster, const Next& next);
  bool is_held(WallTime now) const { return entry_ && (entry_->in_use() || entry_->leased(now)); }

  ring::Key key_;
  Manifest value_;
  bool in_use_;
  bool was_committed_{};
  Result<Entry> entry_;
  Bytes entry_context_;
};

}  // namespace starling::format::large
