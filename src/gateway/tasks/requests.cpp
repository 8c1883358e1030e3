#include "gateway/tasks/requests.hpp"

#include "base/ensure.hpp"
#include "gateway/tasks/atomic_items.hpp"

namespace starling::gateway {

void apply_options(op::Get& get, const Options& options) {
  ensure(!get.hidden, "no protocol asks for expired or overwritten values");
  get.r = options.r;
  get.timeout = options.timeout;
  get.trace = options.trace;
  get.for_write = options.for_write;
}

void apply_options(op::Touch& touch, const Options& options) {
  touch.w = options.w;
  touch.timeout = options.timeout;
  touch.request_id = options.request_id;
  touch.retry_age_ms = options.retry_age_ms;
  touch.delay_ms = options.delay_ms;
}

void apply_options(op::Atomic& atomic, const Options& options) {
  atomic.timeout = options.timeout;
  add_delay(atomic.operation, options.delay_ms);
}

void apply_options(op::Scan& scan, const Options& options) {
  scan.r = options.r;
  scan.timeout = options.timeout;
  scan.names_only = options.keys_only;
}

void apply_options(op::Query& query, const Options& options) {
  ensure(!query.for_write, "no protocol asks for deleted items");
  query.r = options.r;
  query.timeout = options.timeout;
  if (options.keys_only && query.shows == op::Query::Shows::values) query.shows = op::Query::Shows::names;
}

void apply_options(op::WatchItems& watch, const Options& options) {
  watch.r = options.r;
  watch.timeout = options.timeout;
  watch.names_only = options.keys_only;
}

port::PutRequest put_request(const Gateway& gateway, op::Put&& put, const Options& options,
                             const format::large::Manifest* manifest) {
  // An older member would show its clients the envelope that holds the type.
  if (!put.content_type.empty() && !gateway.older_member(ring::Feature::envelopes).empty()) put.content_type.clear();
  const auto stored = [&] {
    if (manifest != nullptr) return format::large::wrap({*manifest, std::move(put.content_type)});
    return format::large::wrap({std::move(put.value), std::move(put.content_type)});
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
          .delay_ms = options.delay_ms,
          .rereads = put.read_first || put.precondition.has_value()};
}

void add_delay(wire::AtomicOperation& operation, std::uint64_t delay_ms) {
  constexpr std::uint64_t late_ms = 1000;
  if (operation.request_id != 0 && (operation.retry_age_ms || delay_ms >= late_ms))
    operation.retry_age_ms = operation.retry_age_ms.value_or(0) + delay_ms;
}

std::optional<QuorumLevel> small_level(const Gateway& gateway, const ring::Key& key, const Options& options) {
  using enum QuorumLevel::Kind;
  if (ring::is_register(key.kind) || is_atomic_item(gateway, key)) return std::nullopt;
  if (options.sloppy) return QuorumLevel{one};
  QuorumLevel w = options.w;
  if (w.kind == standard) w = gateway.access.policy().defaults_of(key.bucket()).w;
  if (w.kind == standard) w = gateway.levels().second;
  return w.kind == one || w.kind == number ? std::optional(w) : std::nullopt;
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
