#include "replica/replica.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/planted.hpp"
#include "flow/work.hpp"
#include "port/bucket_sizes.hpp"
#include "replica/replies.hpp"
#include "wire/object_bytes.hpp"
#include "wire/reply_to.hpp"

namespace starling::replica {

namespace {

void report_malformed(NodeId from, const Error& error, port::Outbox& out) {
  if (error.code != ErrorCode::malformed) return;
  out.notice(port::NoticeKind::message_malformed, port::Severity::warning, from, error.message);
}

template <class Request>
SenderRing refuse(NodeId from, const Request& request, Error error, const ring::Ring& ring, port::Outbox& out) {
  report_malformed(from, error, out);
  out.send(from, wire::ReplyTo<Request>{.request = request.request, .error = std::move(error)});
  return request.epoch > ring.epoch() ? SenderRing::newer : SenderRing::known;
}

/// The sender has already given up, or will have by the time an answer arrives.
template <class Request>
bool expired(const Request& request, port::Outbox& out) {
  if (request.ttl > Duration::zero()) return false;
  out.notice(port::NoticeKind::work_expired);
  return true;
}

template <class Name>
Result<ring::Key> key_of(Name&& bytes, PartitionId partition, const ring::Ring& ring) {
  auto key = ring::Key::from_bytes(std::forward<Name>(bytes));
  if (key && ring.partition_of(key->token) != partition)
    key = fail(ErrorCode::malformed, "a request for a key of another partition");
  return key;
}

}  // namespace

Replica::Replica(Config config, NodeId self, Random random, const causal::Baselines* baselines)
    : config_(config), baselines_(baselines), self_(self), waiting_(random.next()) {}

Result<void> Replica::admit(Epoch version, PartitionId partition, std::size_t bytes, const ring::Ring& ring,
                            port::Outbox& out) const {
  const bool ours = partition.value < ring.partitions() && ring.owns(self_, partition);
  if (!ours || (version != ring.version(partition) && !planted(Bug::old_version_accepted)))
    return fail(ErrorCode::stale_ring, "this node is not a replica of that partition in its ring");
  return admit(bytes, out);
}

Result<void> Replica::admit_payload(const wire::StandInRequest& request, const ring::Ring& ring,
                                    port::Outbox& out) const {
  if (request.partition.value >= ring.partitions() || request.epoch != ring.version(request.partition))
    return fail(ErrorCode::stale_ring, "this node has another ring");
  if (ring.find(self_) == nullptr) return fail(ErrorCode::stale_ring, "this node is no longer a member");
  if (ring.owns(self_, request.partition) || !ring.owns(request.target, request.partition))
    return fail(ErrorCode::malformed, "a fallback write must go to a non-replica, on behalf of a replica");
  return admit(request.key.size() + request.object.size(), out);
}

Result<void> Replica::admit(std::size_t bytes, port::Outbox& out) const {
  if (waiting_.size() < config_.in_flight_max && bytes_ + bytes <= config_.bytes_in_flight_max) return {};
  out.notice(port::NoticeKind::request_overloaded);
  return fail(ErrorCode::overloaded,
              fmt::format("{} requests with {} bytes wait for storage on this replica", waiting_.size(), bytes_));
}

SenderRing Replica::on_message(NodeId from, wire::ReadRequest&& request, const ring::Ring& ring, Instant now,
                               port::Outbox& out) {
  if (expired(request, out)) return SenderRing::known;
  const auto bytes = request.key.size();
  if (auto admitted = admit(request.epoch, request.partition, bytes, ring, out); !admitted)
    return refuse(from, request, std::move(admitted.error()), ring, out);
  auto key = key_of(std::move(request.key), request.partition, ring);
  if (!key) return refuse(from, request, std::move(key.error()), ring, out);
  const Waiting waiting{request.full ? Kind::read_in_full : Kind::read_digest, from, request.request, now + request.ttl,
                        bytes};
  if (request.full)
    flow::submit_read(wait_for_storage(waiting),
                      storage::Get{request.partition, std::move(*key), request.write_id, request.outline},
                      waiting.deadline, out);
  else
    flow::submit_read(wait_for_storage(waiting),
                      storage::GetDigest{request.partition, std::move(*key), request.write_id}, waiting.deadline, out);
  return SenderRing::known;
}

SenderRing Replica::on_message(NodeId from, wire::MergeRequest&& request, const ring::Ring& ring, Instant now,
                               port::Outbox& out) {
  if (expired(request, out)) return SenderRing::known;
  const auto bytes = request.key.size() + request.object.size();
  if (auto admitted = admit(request.epoch, request.partition, bytes, ring, out); !admitted)
    return refuse(from, request, std::move(admitted.error()), ring, out);
  auto key = key_of(std::move(request.key), request.partition, ring);
  if (!key) return refuse(from, request, std::move(key.error()), ring, out);
  if (planted(Bug::acknowledged_early)) out.send(from, wire::MergeReply{.request = request.request});
  out.store(wait_for_storage({Kind::merge, from, request.request, now + request.ttl, bytes}),
            storage::Merge{request.partition, std::move(*key), std::move(request.object), request.background,
                           request.authoritative});
  return SenderRing::known;
}

SenderRing Replica::on_message(NodeId from, wire::StandInRequest request, const ring::Ring& ring, Instant now,
                               port::Outbox& out) {
  if (expired(request, out)) return SenderRing::known;
  if (auto admitted = admit_payload(request, ring, out); !admitted)
    return refuse(from, request, std::move(admitted.error()), ring, out);
  auto key = key_of(request.key, request.partition, ring);
  if (!key) return refuse(from, request, std::move(key.error()), ring, out);
  const auto bytes = request.key.size() + request.object.size();
  out.store(wait_for_storage({Kind::payload, from, request.request, now + request.ttl, bytes}),
            storage::KeepPayload{request.target, request.partition, std::move(*key), std::move(request.object)});
  return SenderRing::known;
}

SenderRing Replica::on_message(NodeId from, wire::ScanRequest request, const ring::Ring& ring, Instant now,
                               port::Outbox& out) {
  if (expired(request, out)) return SenderRing::known;
  const auto bytes = request.after.size() + request.prefix.size() + request.ranges.size() + 8 * request.known.size() +
                     request.items.size() + request.pass.size();
  if (request.collections) {
    auto admitted =
        request.epoch == ring.epoch() ? admit(bytes, out) : fail(ErrorCode::stale_ring, "this node has another ring");
    if (!admitted) return refuse(from, request, std::move(admitted.error()), ring, out);
    out.store(wait_for_storage({Kind::scan, from, request.request, now + request.ttl, bytes}),
              storage::Scan{.after = {std::move(request.after), {}},
                            .prefix = std::move(request.prefix),
                            .rows_max = std::min(request.rows_max, config_.scan_rows_max),
                            .collections = true});
    return SenderRing::known;
  }
  if (auto admitted = admit(request.epoch, request.partition, bytes, ring, out); !admitted)
    return refuse(from, request, std::move(admitted.error()), ring, out);
  auto ranges = format::decode_ranges(request.ranges);
  if (!ranges) return refuse(from, request, std::move(ranges.error()), ring, out);
  const Token last = std::clamp(request.last, ring.first_token(request.partition), ring.last_token(request.partition));
  storage::Scan scan{.partition = request.partition,
                     .first = std::clamp(request.first, ring.first_token(request.partition), last),
                     .last = last,
                     .prefix = std::move(request.prefix),
                     .rows_max = std::clamp(request.rows_max, 1U, config_.scan_rows_max),
                     .bytes_max = std::min(request.bytes_max, config_.scan_bytes_max),
                     .names_only = request.names_only,
                     .ranges = *std::move(ranges),
                     .summary = request.summary,
                     .clients_only = request.clients_only,
                     .known = std::move(request.known)};
  if (!request.after.empty()) {
    auto after = key_of(request.after, request.partition, ring);
    if (!after) return refuse(from, request, std::move(after.error()), ring, out);
    scan.after = std::move(*after);
  }
  if (!request.items.empty()) {
    auto items = storage::decode_item_scan(request.items, request.pass, baselines_);
    if (!items) return refuse(from, request, std::move(items.error()), ring, out);
    const Token collection = ring::token_of(items->range.collection);
    if (ring.partition_of(collection) != request.partition || !scan.ranges.empty())
      return refuse(from, request, {ErrorCode::malformed, "a scan of items names other tokens"}, ring, out);
    // Before the read: each write is then either found or signalled.
    if (items->changed_since && !items->pass.continued) watchers_.add(items->range, from, now);
    scan.items = Boxed(*std::move(items));
  }
  const Instant deadline = now + request.ttl;
  flow::submit_read(wait_for_storage({Kind::scan, from, request.request, deadline, bytes}), std::move(scan), deadline,
                    out);
  return SenderRing::known;
}

void Replica::on_message(NodeId from, wire::BucketSizesRequest request, const ring::Ring& ring, Instant now,
                         port::Outbox& out) {
  if (expired(request, out)) return;
  if (auto admitted = admit(0, out); !admitted)
    return out.send(from, wire::BucketSizesReply{request.request, std::move(admitted.error())});
  out.store(wait_for_storage({Kind::bucket_sizes, from, request.request, now + request.ttl}),
            port::measure_buckets(ring, self_));
}

void Replica::on_item_written(BytesView item, port::Outbox& out) {
  watchers_.notify(item, [&](NodeId node, wire::ItemsChanged signal) { out.send(node, signal); });
}

port::Ticket Replica::wait_for_storage(const Waiting& waiting) {
  bytes_ += waiting.bytes;
  return {port::Room::replica, waiting_.insert(waiting)};
}

/// The other replicas know a replaced write only for a while, and anti-entropy may come later than that. These merges
/// are not marked as background, so that one leads to another only where a sibling goes. Their replies are for no
/// request.
void Replica::show_to_others(const storage::Answer& answer, const ring::Ring& ring, port::Outbox& out) const {
  const auto* merged = std::get_if<storage::MergeAnswer>(&answer);
  if (merged == nullptr || !merged->to_show || merged->to_show->object.size() > wire::object_bytes_max) return;
  const storage::Merge& state = *merged->to_show;
  for (const NodeId owner : ring.owners(state.partition))
    if (owner != self_)
      out.send(owner, wire::MergeRequest{.request = {},
                                         .epoch = ring.version(state.partition),
                                         .partition = state.partition,
                                         .key = state.key.bytes,
                                         .object = state.object,
                                         .ttl = 2s,
                                         .authoritative = state.authoritative});
}

void Replica::on_storage(std::uint64_t number, Result<storage::Answer>&& answer, const ring::Ring& ring, Instant now,
                         port::Outbox& out) {
  const Waiting* found = waiting_.find(number);
  if (found == nullptr) return;
  const Waiting waiting = *found;
  waiting_.erase(number);
  bytes_ -= waiting.bytes;
  if (answer) show_to_others(*answer, ring, out);
  if (now >= waiting.deadline) return out.notice(port::NoticeKind::work_expired);
  if (!answer && (waiting.kind == Kind::merge || waiting.kind == Kind::payload))
    report_malformed(waiting.from, answer.error(), out);
  const auto send_rows = [&](auto reply) { flow::send_reply(waiting.from, std::move(reply), waiting.deadline, out); };
  switch (waiting.kind) {
    case Kind::read_in_full: return send_rows(full_reply(waiting.request, std::move(answer)));
    case Kind::read_digest: return out.send(waiting.from, digest_reply(waiting.request, std::move(answer)));
    case Kind::merge: return out.send(waiting.from, merge_reply(waiting.request, std::move(answer)));
    case Kind::payload: return out.send(waiting.from, payload_reply(waiting.request, std::move(answer)));
    case Kind::scan: return send_rows(scan_reply(waiting.request, std::move(answer)));
    case Kind::bucket_sizes:
      return out.send(waiting.from, port::bucket_sizes_reply(waiting.request, std::move(answer)));
  }
}

}  // namespace starling::replica
