#include "atomic/sync.hpp"

#include <algorithm>
#include <iterator>

#include "base/planted.hpp"
#include "port/step.hpp"

namespace starling::atomic {

namespace {

constexpr Duration resend_after = 200ms;
/// How long a start waits for a neighbour. One that seems unreachable may be about to connect.
constexpr Duration unreachable_timeout = 300ms;
constexpr Duration reachable_timeout = 3s;

}  // namespace

Sync::Sync(Ceiling& ceiling, ReceiptCache& receipts, ReceiptLog& log, bool damaged,
           const std::set<PartitionId>& recovering)
    : ceiling_(ceiling),
      receipts_(receipts),
      log_(log),
      damaged_(damaged),
      recovering_(recovering),
      floor_(planted(Bug::ceiling_forgotten) ? 0 : ceiling.durable()) {}

void Sync::poll(Step& step) {
  if (!step.view.ring.policy().upgrade_finished) return;
  fetch_for_moves(step);
  const Instant now = step.view.now;
  if (!first_poll_) first_poll_ = now;
  bool waits = !ready_ || !lookups_.empty();
  for (const NodeId peer : step.view.ring.neighbours_of(step.self)) {
    const bool unheard = !heard_.contains(peer);
    const auto open = fetches_.find(peer);
    waits |= unheard && now < *first_poll_ + unreachable_timeout;
    if (!step.reachable(peer)) continue;
    waits |= (unheard || open != fetches_.end()) && now < *first_poll_ + reachable_timeout;
    if (open == fetches_.end() && unheard) fetch(peer, step);
    if (open != fetches_.end() && now >= open->second.sent + resend_after) ask(peer, open->second.request, step);
  }
  started_ |= !waits;
}

void Sync::fetch_for_moves(Step& step) {
  const ring::Ring& ring = step.view.ring;
  const bool still_gaining = gaps_.date(ring, step.view.now);
  std::set<NodeId> sources;
  for (const PartitionId partition : ring.moving_partitions()) {
    if (ring.stage() != ring::Stage::read_old || std::ranges::count(ring.fetchers(partition), step.self) == 0) continue;
    if (planted(Bug::receipts_left_behind) || !gaps_.open(partition, ring, step.self)) continue;
    gained_ = std::max(gained_, ring.version(partition));
    std::ranges::copy(ring.preference_list(partition), std::inserter(sources, sources.end()));
  }
  sources.erase(step.self);
  log_.set_gaining(still_gaining || !sources.empty());
  log_.date_marks(step);
  for (const NodeId peer : sources) fetch(peer, step);
}

void Sync::fetch(NodeId peer, Step& step) {
  if (step.view.ring.policy().upgrade_finished && step.view.ring.find(peer) != nullptr)
    ask(peer, {step.next_request()}, step);
}

void Sync::ask(NodeId peer, wire::AtomicSync request, Step& step) {
  request.gained = gained_;
  fetches_[peer] = {request, step.view.now};
  step.send(peer, request);
}

void Sync::witness(NodeId peer, Epoch version, const wire::AtomicSyncReply::Vote& vote) {
  if (!planted(Bug::vote_not_witnessed)) witnessed_.insert_or_assign(peer, std::pair(version, vote));
}

void Sync::on_message(NodeId from, const wire::AtomicSync& request, Step& step) {
  if (step.view.ring.epoch() < request.gained) return;  // it asks again
  wire::AtomicSyncReply reply{.request = request.request, .round = ceiling_.highest_round()};
  reply.remembered_ms =
      std::min(own_remembered_ms(step.view), gaps_.remembered_ms(from, step.view.ring, step.view.now));
  if (const auto found = witnessed_.find(from); found != witnessed_.end()) {
    const auto& [version, vote] = found->second;
    if (version == step.view.ring.version(vote.partition)) reply.last_vote = vote;
  }
  receipts_.copy_page(request.cursor, from, step.view.ring, reply);
  step.send(from, std::move(reply));
}

void Sync::on_message(NodeId from, const wire::AtomicSyncReply& reply, Step& step) {
  ceiling_.observe(reply.round, step);
  const auto open = fetches_.find(from);
  if (open == fetches_.end() || open->second.request.request != reply.request) return;
  fetches_.erase(open);
  const ring::Ring& ring = step.view.ring;
  const auto owns = [&](PartitionId one) { return one.value < ring.partitions() && ring.owns(step.self, one); };
  for (const auto& [partition, receipt] : reply.receipts)
    if (owns(partition) && !planted(Bug::receipts_not_fetched)) receipts_.add(partition, receipt, step.view.now);
  if (reply.cursor != 0) ask(from, {step.next_request(), reply.cursor}, step);
  if (reply.cursor == 0) gaps_.on_copied(from, reply.remembered_ms, step.view.now);

  if (!heard_.insert(from).second) return;
  if (!planted(Bug::ceiling_not_fetched) && !planted(Bug::ceiling_forgotten)) floor_ = std::max(floor_, reply.round);
  if (const auto& vote = reply.last_vote; vote && owns(vote->partition))
    step.store(*lookups_.insert(step.next_request()).first,
               storage::CheckActors{{{vote->partition, vote->actor, vote->counter - 1}}});
  poll(step);
}

void Sync::on_storage(wire::RequestId request, Result<storage::Answer>& answer, Step& step) {
  if (lookups_.erase(request) == 0) return;
  rolled_back_ |= answer && port::expect<storage::CheckActorsAnswer>(*answer).ahead.empty();
  poll(step);
}

Result<> Sync::may_vote(PartitionId partition, const ring::Ring& ring) const {
  if (!started_ || !lookups_.empty()) return fail(ErrorCode::not_ready, "a replica of the key is starting; try again");
  // Every majority that included this node includes one of so many others.
  const std::size_t replicas = ring.preference_list(partition).size();
  const bool may_lack_promises = damaged_ && heard(partition, ring) < std::min(replicas - 1, replicas - replicas / 2);
  const bool recovers = recovering_.contains(partition) && !planted(Bug::voted_while_recovering);
  if (!rolled_back_ && !may_lack_promises && !recovers) return {};
  return fail(ErrorCode::not_ready, "a replica of the key has lost data, and needs the other replicas to recover");
}

std::uint64_t Sync::own_remembered_ms(const port::View& view) const {
  return std::min(receipts_.remembered_ms(view.now), log_.ms_since_loss(view.time));
}

std::uint64_t Sync::remembered_ms(PartitionId partition, const port::View& view) const {
  return std::min(own_remembered_ms(view), gaps_.remembered_ms(partition, view.ring, view.now));
}

std::size_t Sync::heard(PartitionId partition, const ring::Ring& ring) const {
  return static_cast<std::size_t>(
      std::ranges::count_if(ring.preference_list(partition), [&](NodeId node) { return heard_.contains(node); }));
}

}  // namespace starling::atomic
