#include "atomic/sync.hpp"

#include <algorithm>

#include "base/byte_stream.hpp"
#include "base/planted.hpp"
#include "port/step.hpp"
#include "storage/transient_records.hpp"

namespace starling::atomic {

namespace {

constexpr Duration resend_after = 200ms;
/// How long a start waits for a neighbour. One that seems unreachable may be about to connect.
constexpr Duration unreachable_timeout = 300ms;
constexpr Duration reachable_timeout = 3s;
constexpr std::uint8_t witnessed_format = 1;

}  // namespace

Sync::Sync(Ceiling& ceiling, BytesView witnessed, bool damaged, bool crashed, const std::set<PartitionId>& recovering)
    : ceiling_(ceiling),
      damaged_(damaged),
      crashed_(crashed),
      recovering_(recovering),
      floor_(planted(Bug::ceiling_forgotten) ? 0 : ceiling.durable()) {
  ByteReader in(witnessed);
  in.require(in.byte() == witnessed_format && !planted(Bug::witness_not_saved));
  while (!in.finished() && !in.failed()) {
    const NodeId peer{in.fixed64()};
    const Epoch version{in.varint()};
    const wire::AtomicSyncReply::Vote vote{{static_cast<std::uint16_t>(in.varint())}, {in.fixed64()}, in.varint()};
    witnessed_.try_emplace(peer, version, vote);
  }
}

void Sync::poll(Step& step) {
  if (!step.view.ring.policy().allows(ring::Feature::atomic_keys)) return;
  const Instant now = step.view.now;
  if (!first_poll_) first_poll_ = now;
  bool waits = !ready_ || !lookups_.empty();
  for (const NodeId peer : step.view.ring.neighbours_of(step.self)) {
    if (heard_.contains(peer)) continue;
    waits |= now < *first_poll_ + (step.reachable(peer) ? reachable_timeout : unreachable_timeout);
    const auto open = asked_.find(peer);
    if (step.reachable(peer) && (open == asked_.end() || now >= open->second.sent + resend_after)) ask(peer, step);
  }
  started_ |= !waits;
}

void Sync::ask(NodeId peer, Step& step) {
  const ring::Ring& ring = step.view.ring;
  if (!ring.policy().allows(ring::Feature::atomic_keys) || ring.find(peer) == nullptr || heard_.contains(peer)) return;
  Question& question = asked_.try_emplace(peer, Question{step.next_request()}).first->second;
  question.sent = step.view.now;
  step.send(peer, wire::AtomicSync{question.request});
}

void Sync::witness(NodeId peer, Epoch version, const wire::AtomicSyncReply::Vote& vote) {
  if (!planted(Bug::vote_not_witnessed)) witnessed_.insert_or_assign(peer, std::pair(version, vote));
  witnessed_changed_ = true;
}

void Sync::save_witnessed(Step& step) {
  if (!std::exchange(witnessed_changed_, false)) return;
  ByteWriter out(1 + 5 * varint_bytes_max * witnessed_.size());
  out.byte(witnessed_format);
  for (const auto& [peer, last] : witnessed_) {
    if (step.view.ring.find(peer) == nullptr) continue;
    const auto& [version, vote] = last;
    out.fixed64(peer.value);
    out.varint(version.value);
    out.varint(vote.partition.value);
    out.fixed64(vote.actor.value);
    out.varint(vote.counter);
  }
  step.store(step.next_request(), storage::SaveRecord{storage::witnessed_votes_record, std::move(out).take()});
}

void Sync::on_message(NodeId from, const wire::AtomicSync& request, Step& step) {
  const ring::Ring& ring = step.view.ring;
  wire::AtomicSyncReply reply{.request = request.request, .round = ceiling_.highest_round()};
  if (const auto found = witnessed_.find(from); found != witnessed_.end()) {
    const auto& [version, vote] = found->second;
    if (vote.partition.value < ring.partitions() && version == ring.version(vote.partition)) reply.last_vote = vote;
  }
  step.send(from, std::move(reply));
}

void Sync::on_message(NodeId from, const wire::AtomicSyncReply& reply, Step& step) {
  ceiling_.observe(reply.round, step);
  const auto open = asked_.find(from);
  if (open == asked_.end() || open->second.request != reply.request) return;
  asked_.erase(open);
  heard_.insert(from);
  const ring::Ring& ring = step.view.ring;
  const auto owns = [&](PartitionId one) { return one.value < ring.partitions() && ring.owns(step.self, one); };
  // P1a without the own ceiling: a round that won a majority is known to the others in that majority.
  if (!planted(Bug::ceiling_not_fetched) && !planted(Bug::ceiling_forgotten)) floor_ = std::max(floor_, reply.round);
  if (const auto& vote = reply.last_vote; vote && owns(vote->partition))
    step.store(*lookups_.insert(step.next_request()).first,
               storage::CheckActors{{{vote->partition, vote->actor, vote->counter - 1}}});
  poll(step);
}

void Sync::on_storage(wire::RequestId request, Result<storage::Answer>& answer, Step& step) {
  if (lookups_.erase(request) == 0) return;
  // The peer has seen our vote for a dot. If our disk has not got as far as that dot, it was rolled back.
  rolled_back_ |= answer && port::expect<storage::CheckActorsAnswer>(*answer).ahead.empty();
  poll(step);
}

Result<> Sync::may_vote(PartitionId partition, const port::View& view) const {
  const ring::Ring& ring = view.ring;
  // Admission gives the partition a new version, which ends every round that could count a forgotten vote.
  if (!view.admitted && !planted(Bug::voted_before_admission))
    return fail(ErrorCode::not_ready, "a replica of the key has lost data, and must not vote yet: see 'kvcli status'");
  if (!started_ || !lookups_.empty()) return fail(ErrorCode::not_ready, "a replica of the key is starting; try again");
  // Every majority that included this node includes one of so many others.
  const std::size_t replicas = ring.preference_list(partition).size();
  const bool may_lack_promises = damaged_ && heard(partition, ring) < std::min(replicas - 1, replicas - replicas / 2);
  const bool recovers = recovering_.contains(partition) && !planted(Bug::voted_while_recovering);
  if (!rolled_back_ && !may_lack_promises && !recovers) return {};
  return fail(ErrorCode::not_ready, "a replica of the key has lost data, and needs the other replicas to recover");
}

std::size_t Sync::heard(PartitionId partition, const ring::Ring& ring) const {
  return static_cast<std::size_t>(
      std::ranges::count_if(ring.preference_list(partition), [&](NodeId node) { return heard_.contains(node); }));
}

}  // namespace starling::atomic
