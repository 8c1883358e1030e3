#include "gateway/requests.hpp"

namespace starling::gateway {

port::GetRequest get_request(op::Get&& get, const Options& options) {
  return {.key = std::move(get.key),
          .r = options.r,
          .timeout = options.timeout,
          .trace = options.trace,
          .for_write = options.for_write};
}

port::PutRequest put_request(const Gateway& gateway, op::Put&& put, const Options& options,
                             const large::Manifest* manifest) {
  // An older member would show its clients the envelope that holds the type.
  if (!put.content_type.empty() && !gateway.older_member(wire::envelope_version).empty()) put.content_type.clear();
  const auto stored = [&] {
    if (manifest != nullptr) return large::wrap({*manifest, std::move(put.content_type)});
    return large::wrap({std::move(put.value), std::move(put.content_type)});
  };
  return {.key = std::move(put.key),
          .tombstone = put.tombstone,
          .value = put.tombstone ? Bytes() : stored(),
          .context = std::move(put.context),
          .w = options.w,
          .timeout = options.timeout,
          .request_id = options.request_id,
          .sloppy = options.sloppy,
          .trace = options.trace,
          .ttl_ms = put.ttl_ms ? put.ttl_ms : options.ttl_ms,
          .replace = put.sibling ? false : options.replace,
          .expires = put.expires,
          .retry_age_ms = options.retry_age_ms,
          .delay_ms = options.delay_ms};
}

port::ScanRequest scan_request(const op::Scan& scan, const Options& options) {
  return {scan.bucket, scan.prefix, scan.cursor,       scan.limit,    options.r, options.timeout,
          scan.atomic, scan.first,  options.keys_only, scan.receipts, scan.items};
}

port::QueryRequest query_request(op::Query&& query, const Options& options) {
  using Shows = port::QueryRequest::Shows;
  const Shows of_items = options.keys_only ? Shows::names : Shows::values;
  return {.range = std::move(query.range),
          .cursor = std::move(query.cursor),
          .limit = query.limit,
          .shows = query.counts ? Shows::count : of_items,
          .r = options.r,
          .timeout = options.timeout};
}

port::ItemWatchRequest watch_request(op::WatchItems&& watch, const Options& options) {
  return {.range = std::move(watch.range),
          .position = std::move(watch.position),
          .from_now = watch.from_now,
          .limit = watch.limit,
          .names_only = options.keys_only,
          .r = options.r,
          .timeout = options.timeout};
}

void add_delay(wire::AtomicOperation& operation, std::uint64_t delay_ms) {
  constexpr std::uint64_t late_ms = 1000;
  if (operation.request_id != 0 && (operation.retry_age_ms || delay_ms >= late_ms))
    operation.retry_age_ms = operation.retry_age_ms.value_or(0) + delay_ms;
}

void read_for_write(Task& task, const op::Put& put, Then<port::ClientReply&&> then) {
  using Level = port::QuorumLevel::Kind;
  const Options& options = task.options();
  const port::QuorumLevel fallback = options.sloppy ? port::QuorumLevel{Level::one, 0} : options.w;
  const port::GetRequest get{.key = put.key, .timeout = options.timeout, .for_write = fallback};
  if (put.precondition || (fallback.kind != Level::one && fallback.kind != Level::number))
    return task.send(Purpose::client, get, std::move(then));
  task.send(Purpose::client, get, [&task, get, fallback, then](port::ClientReply&& reply) {
    const auto* failure = std::get_if<port::Failure>(&reply);
    if (failure == nullptr ||
        (failure->error.code != ErrorCode::unavailable && failure->error.code != ErrorCode::timed_out))
      return then(std::move(reply));
    task.send(Purpose::client, port::GetRequest{get.key, fallback, get.timeout}, then);
  });
}

}  // namespace starling::gateway
