#pragma once

#include "gateway/tasks/task.hpp"

namespace starling::gateway {

// The one place where the options of a client's read or write reach the core.

void apply_options(op::Get& get, const Options& options);
void apply_options(op::Touch& touch, const Options& options);
void apply_options(op::Atomic& atomic, const Options& options);
void apply_options(op::Scan& scan, const Options& options);
void apply_options(op::Query& query, const Options& options);
void apply_options(op::WatchItems& watch, const Options& options);
/// Wraps the value in its envelope, or `manifest` in its place.
port::PutRequest put_request(const Gateway& gateway, op::Put&& put, const Options& options,
                             const format::large::Manifest* manifest = nullptr);

/// Returns whether a read gives its client handles in place of large values.
inline bool gets_handles(Caller::Via via, const Options& options) {
  return options.large || via != Caller::Via::msgpack;
}

inline bool reads_first(const op::Put& put) { return put.precondition || (put.read_first && !put.context); }

/// Returns the level of a write that may need less than a majority.
std::optional<QuorumLevel> small_level(const Gateway& gateway, const ring::Key& key, const Options& options);

/// Reads the key of a write. An unconditional write that accepts fewer replicas than a quorum falls back to as few.
void read_for_write(Task& task, const op::Put& put, Then<port::ClientReply&&> then);

/// Counts the time in transit as age. A first attempt that is late may have been overtaken by its retry, so like a
/// retry it runs only if the key's receipts reach back far enough.
void add_delay(wire::AtomicOperation& operation, std::uint64_t delay_ms);

}  // namespace starling::gateway
