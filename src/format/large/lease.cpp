#include "format/large/lease.hpp"

#include <algorithm>
#include <utility>

#include "format/large/chunks.hpp"
#include "format/large/index.hpp"

namespace starling::format::large {

Lease::Lease(ring::Key key, const Manifest& value, bool referenced)
    : key_(std::move(key)), value_(value), in_use_(referenced) {}

void Lease::inspect(const LeaseRequests& cluster, const Next& next) {
  read_entry(cluster, [this, next] {
    was_committed_ = entry_ && entry_->in_use();
    // A manifest alone does not protect the chunks: the sweep goes by the entry.
    in_use_ = in_use_ && was_committed_;
    next();
  });
}

void Lease::take(const LeaseRequests& cluster, const Next& next) {
  constexpr std::uint64_t lease_ms = 24h / 1ms;
  inspect(cluster, [this, cluster, next] {
    if (in_use_) return add_to_index(cluster, next);
    write_entry(cluster, {.unused = {cluster.now().unix_ms + lease_ms}, .restoring = true},
                [this, cluster, next] { add_to_index(cluster, next); });
  });
}

void Lease::end(const LeaseRequests& cluster, const std::function<void(bool)>& next) {
  // This second read sees an abort that ran concurrently with the write.
  const auto check_again = [this, cluster, next] {
    read_entry(cluster, [this, cluster, next] { next(is_held(cluster.now())); });
  };
  read_entry(cluster, [this, cluster, next, check_again] {
    if (!is_held(cluster.now())) return next(false);
    // The manifest may be written again, so the entry must not claim that one commit was all.
    if (in_use_ && entry_->in_use() && !entry_->has_one_commit()) return check_again();
    write_entry(cluster, {}, check_again);
  });
}

void Lease::finalize(const LeaseRequests& cluster, std::uint64_t write_hash, const Next& next) {
  if (was_committed_) return next();
  // A lease that has begun since end() stays as a sibling, with which the entry is not final.
  write_entry(cluster, {.commit = std::max(write_hash, Entry::no_commit + 1), .landed = true}, next);
}

void Lease::read_entry(const LeaseRequests& cluster, const Next& next) {
  cluster.get(key_of_entry(value_.upload), [this, next](const std::vector<Bytes>& values, const Bytes& context) {
    entry_ = join_entries(values);
    entry_context_ = context;
    next();
  });
}

void Lease::write_entry(const LeaseRequests& cluster, Entry entry, const Next& next) {
  entry.key = key_;
  entry.bytes = value_.bytes;
  cluster.put(key_of_entry(value_.upload), encode(entry), entry_context_, next);
}

void Lease::add_to_index(const LeaseRequests& cluster, const Next& next) {
  const ring::Key key = key_of_index(index_of(value_.upload));
  cluster.get(key, [this, cluster, key, next](const std::vector<Bytes>& values, const Bytes& context) {
    Uploads uploads = join_index(values);
    // An unused upload is added even if it is listed, because a sweep may be about to remove it.
    if (!uploads.insert(value_.upload).second && in_use_) return next();
    cluster.put(key, encode(uploads), context, next);
  });
}

}  // namespace starling::format::large
