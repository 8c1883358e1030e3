#include "coordinator/read.hpp"

#include <algorithm>
#include <bit>
#include <utility>
#include <variant>

#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "causal/compressed.hpp"
#include "coordinator/own_zone.hpp"
#include "coordinator/peer_object.hpp"
#include "coordinator/reachability.hpp"

namespace starling::coordinator {

namespace {

Duration hedge_backoff(const ReplicaSet& replicas, const View& view) {
  return view.flow != nullptr ? view.flow->hedge_backoff(replicas.nodes(), view.now) : Duration();
}

}  // namespace

Read::Attempt::Attempt(const ReplicaSet& replicas, std::uint32_t needed)
    : full(replicas, needed),
      heard(replicas.size(), planted(Bug::read_by_one_fewer) && needed > 1 ? needed - 1 : needed) {}

Read::Outcome Read::begin(Step& step) {
  const ring::Ring& ring = step.view.ring;
  const PartitionId partition = ring.partition_of(key_.token);
  auto replicas = ReplicaSet::of_reads(step, partition);
  const auto needed = resolve(r_, step.config.read, replicas.size());
  if (!needed) return std::unexpected(needed.error());
  outdated_ = false;
  if (step.view.flow != nullptr && step.view.flow->has_read_backlog(step.view.now))
    replicas.put_last([&](NodeId node) { return node == step.self; });
  attempt_.emplace(replicas, *needed);
  attempt_->partition = partition;
  attempt_->version = ring.version(partition);
  attempt_->began = step.view.now;
  const OwnZone zone(ring, step.self);
  for (std::uint32_t place = 0; zone.named() && place < replicas.size(); ++place)
    if (zone.is_remote(replicas[place])) attempt_->remote |= Quorum::bit(place);
  const std::uint32_t places = attempt_->full.first(attempt_->heard.needed(), step);
  if (places == 0) return std::unexpected(enough_reachable(replicas, attempt_->heard, step).error());
  attempt_->first = static_cast<std::uint32_t>(std::countr_zero(places));
  for (std::uint32_t place = attempt_->first; places >> place != 0; ++place)
    if ((places & Quorum::bit(place)) != 0) ask(place, place == attempt_->first || is_retry_, step);
  wake_when_late(step);
  return std::nullopt;
}

void Read::on_ring(const Step& step) {
  if (attempt_ && step.view.ring.version(attempt_->partition) != attempt_->version) outdated_ = true;
}

Read::Outcome Read::on_storage(Result<storage::Answer>&& answer, Step& step) {
  const auto place = awaited(step.self);
  if (!place) return std::nullopt;
  if (!answer) return failed(*place, answer.error().code, step);
  auto* got = std::get_if<storage::GetAnswer>(&*answer);
  ensure(got != nullptr, "storage answered a get with something else");
  attempt_->has_outline = got->is_outline;
  take_memory(got->write, &got->object);
  return take_object(*place, std::move(got->object), got->verified, step);
}

Read::Outcome Read::on_reply(NodeId from, wire::ReadReply&& reply, Step& step) {
  const auto place = awaited(from);
  if (!place) return std::nullopt;
  if (reply.error) return failed(*place, reply.error->code, step);
  const bool in_full = (attempt_->asked_in_full >> *place & 1) != 0;
  if (in_full && attempt_->joining && reply.object.empty()) return std::nullopt;  // its digest, a second time
  if (!attempt_->somebody_late && !attempt_->joining && key_.kind != ring::KeyKind::chunk)
    step.read_latency.of(attempt_->is_remote(*place)).on_answer(step.view.now - attempt_->began);
  const storage::WriteMemory memory{reply.write_replaced, reply.remembered_ms, reply.reaped_ms, reply.received_ms,
                                    std::move(reply.unreceived), reply.found_nothing};
  if (!in_full) {
    take_memory(memory, nullptr);
    return take_digest(*place, reply.digest, step);
  }
  auto object = decode_peer_object(reply.object, step.view.baselines);
  if (!object) {
    step.out.notice_undecodable(from, object.error());
    if (object.error().code == ErrorCode::not_ready) attempt_->full.note_missing_baseline();
    return failed(*place, object.error().code, step);
  }
  take_memory(memory, &*object);
  if (reply.is_outline) attempt_->outlines |= Quorum::bit(*place);
  return take_object(*place, std::move(*object), reply.verified, step);
}

Read::Outcome Read::on_late(Step& step) {
  if (attempt_->stalled || attempt_->full.should_restart()) {
    outdated_ = true;
    return std::nullopt;
  }
  if (key_.kind != ring::KeyKind::chunk) step.read_latency.of(attempt_->asked_remote).on_late();
  attempt_->somebody_late = true;
  if (const auto place = planted(Bug::silence_awaited) ? std::nullopt : attempt_->full.next(step)) {
    step.out.notice(port::NoticeKind::read_hedged);
    ask(*place, hedges_in_full(step), step);
  }
  wake_when_late(step);
  return std::nullopt;
}

Read::Outcome Read::on_peer_lost(NodeId peer, Step& step) {
  const auto place = awaited(peer);
  if (!place) return std::nullopt;
  return failed(*place, ErrorCode::connection_lost, step);
}

std::optional<std::uint32_t> Read::awaited(NodeId from) const {
  const auto place = attempt_->full.awaited(from);
  const bool only_its_digest_was_wanted = place && !attempt_->joining && attempt_->heard.voted(*place);
  return only_its_digest_was_wanted ? std::nullopt : place;
}

void Read::ask(std::uint32_t place, bool full, Step& step) {
  if (full) attempt_->asked_in_full |= 1U << place;
  if (attempt_->is_remote(place)) {
    attempt_->asked_remote = true;
    if (full) step.out.notice(port::NoticeKind::read_left_zone);
  }
  const NodeId node = attempt_->full.replicas()[place];
  if (node == step.self) {
    flow::submit_read(step.ticket(), storage::Get{attempt_->partition, key_, write_id_, omits_values_}, step.deadline,
                      step.out);
    return;
  }
  if (key_.kind != ring::KeyKind::chunk) step.replica_latencies.on_asked(node, step.request(), step.view.now);
  step.out.send(node, wire::ReadRequest{.request = step.request(),
                                        .epoch = attempt_->version,
                                        .partition = attempt_->partition,
                                        .key = key_.bytes,
                                        .full = full,
                                        .ttl = step.ttl(),
                                        .write_id = write_id_,
                                        .outline = full && asks_outlines_ && place != attempt_->first});
}

Read::Outcome Read::failed(std::uint32_t place, ErrorCode why, Step& step) {
  attempt_->full.failed(place, why);
  while (!attempt_->full.enough_asked()) {
    const auto next = attempt_->full.next(step);
    if (!next) return give_up(step);
    ask(*next, true, step);
  }
  if (attempt_->full.should_restart()) wake_when_late(step);
  return std::nullopt;
}

Read::Outcome Read::give_up(Step& step) {
  if (!attempt_->full.rings_differ()) return std::unexpected(attempt_->full.unavailable());
  attempt_->stalled = true;
  step.wake_after(step.config.ring_retry);
  return std::nullopt;
}

Read::Outcome Read::take_digest(std::uint32_t place, std::uint64_t digest, Step& step) {
  attempt_->heard.yes(place);
  compare(digest);
  if (attempt_->joining) ask(place, true, step);  // a hedge overtook it, and may yet fail
  return conclude(step);
}

Read::Outcome Read::take_object(std::uint32_t place, causal::Object&& object, bool verified, Step& step) {
  attempt_->heard.yes(place);
  attempt_->full.answered(place);
  if (attempt_->heard.needed() > 1) compare(causal::digest(object));
  if (write_id_ != 0 && std::ranges::count(object.siblings, write_id_, &causal::Sibling::request) > 0)
    attempt_->found_write = true;
  attempt_->answers.emplace_back(place, std::move(object), verified);
  return conclude(step);
}

void Read::take_memory(const storage::WriteMemory& memory, const causal::Object* object) {
  if (write_id_ == 0) return;
  if (is_retry_ && object != nullptr) attempt_->witnesses.push_back({memory, object->context});
  attempt_->reaped_ms = std::max(attempt_->reaped_ms, memory.reaped_ms);
  if (!memory.replaced) return;
  attempt_->found_write |= object != nullptr;
  attempt_->found_nothing |= memory.found_nothing;
  attempt_->agree = false;  // the state that replaced the write is needed in full
}

void Read::compare(std::uint64_t digest) {
  if (!attempt_->digest) attempt_->digest = digest;
  attempt_->agree = attempt_->agree && digest == *attempt_->digest;
}

Read::Outcome Read::conclude(Step& step) {
  const bool agree = attempt_->agree || planted(Bug::mismatch_ignored);
  if (attempt_->full.won() || (!attempt_->joining && attempt_->heard.won() && agree)) return everything_heard(step);
  if (attempt_->joining || !attempt_->heard.won()) return std::nullopt;
  return compare_in_full(step);
}

/// Copies the values that a peer has left out from the other answers. Returns false if one is in none of them.
bool Read::complete_outlines() {
  if (attempt_->outlines == 0) return true;
  const auto is_outline = [&](const FullAnswer& answer) {
    return (attempt_->outlines & Quorum::bit(answer.place)) != 0;
  };
  const auto complete = [&](causal::Sibling& sibling) {
    for (const FullAnswer& other : attempt_->answers)
      if (const causal::Sibling* same = is_outline(other) ? nullptr : other.object.find(sibling.dot)) {
        sibling.value = same->value;
        sibling.flags = (sibling.flags & ~causal::compressed_flag) | (same->flags & causal::compressed_flag);
        return true;
      }
    return sibling.tombstone;
  };
  return std::ranges::all_of(attempt_->answers, [&](FullAnswer& answer) {
    return !is_outline(answer) || std::ranges::all_of(answer.object.siblings, complete);
  });
}

Read::Outcome Read::everything_heard(Step& step) {
  if ((attempt_->has_outline && (attempt_->found_write || attempt_->answers.size() > 1)) || !complete_outlines()) {
    omits_values_ = asks_outlines_ = false;
    outdated_ = true;
    return std::nullopt;
  }
  if (attempt_->answers.size() == 1) return std::move(attempt_->answers.front().object);
  return join_and_repair(key_, attempt_->partition, attempt_->full.replicas(), std::move(attempt_->answers), step);
}

Read::Outcome Read::compare_in_full(Step& step) {
  attempt_->joining = true;
  step.out.notice(port::NoticeKind::read_mismatched);
  for (std::uint32_t place = 0; place < attempt_->full.replicas().size(); ++place)
    if (attempt_->heard.said_yes(place) && !attempt_->full.has_answered(place)) ask(place, true, step);
  wake_when_late(step);
  return std::nullopt;
}

/// Returns false if a large object is here and only lacks confirmation. A small one is worth fetching again, because
/// that saves a round trip if the replicas differ, but not from another zone or during an overload.
bool Read::hedges_in_full(const Step& step) const {
  constexpr std::size_t small_bytes_max = 16 * 1024;
  if (attempt_->answers.empty() || !attempt_->agree || is_retry_) return true;
  if (attempt_->has_outline || hedge_backoff(attempt_->full.replicas(), step.view) != Duration()) return false;
  std::size_t bytes = 0;
  for (const causal::Sibling& sibling : attempt_->answers.front().object.siblings) bytes += sibling.value.size();
  return bytes <= small_bytes_max && !attempt_->asked_remote;
}

Duration Read::hedge_delay(const Step& step) const {
  // By the measure of small values most chunks would be late, and read twice.
  const Duration p95 = step.read_latency.of(attempt_->asked_remote).p95();
  if (key_.kind == ring::KeyKind::chunk || p95 == step.config.hedge_ceiling)
    return attempt_->full.replicas().hedge_ceiling(step);
  if (attempt_->remote == 0 || attempt_->asked_remote) return p95;
  // At the p95, one read in twenty would leave a healthy zone.
  const auto next = attempt_->full.peek(step);
  return next && attempt_->is_remote(*next) ? std::max(p95, step.config.hedge_remote_floor) : p95;
}

void Read::wake_when_late(Step& step) const {
  if (attempt_->stalled) return;
  if (attempt_->full.anybody_left())
    step.wake_after(hedge_delay(step) + hedge_backoff(attempt_->full.replicas(), step.view));
  else if (attempt_->full.should_restart())
    step.wake_after(step.config.hedge_ceiling);
  else
    step.wake = step.deadline;
}

}  // namespace starling::coordinator
