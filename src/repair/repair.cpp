#include "repair/repair.hpp"

#include <algorithm>
#include <utility>

#include "flow/control.hpp"
#include "port/asker.hpp"

namespace starling::repair {

using transfer::Pull;

namespace {

/// No partitions stand for all of them.
bool is_concerned(NodeId peer, const std::vector<PartitionId>& partitions, const ring::Ring& ring) {
  return partitions.empty() || std::ranges::any_of(partitions, [&](auto one) { return ring.owns(peer, one); });
}

}  // namespace

Repair::Repair(Config config, const storage::BootRecord& boot, const transfer::Transfer& transfer, Random random)
    : config_(config),
      self_(boot.node),
      transfer_(transfer),
      last_request_(port::first_request(port::Room::repair, random.next())),
      looks_(self_, random.fork()),
      pulls_(flow::stretch_max, Pull({Pull::Purpose::gap, config.page_bytes, config.page_bytes, config.patience})),
      backoff_(config.settle, config.interval, random.fork()),
      hints_(config.interval / 2),
      pace_(config.rate),
      scrub_(boot) {}

Step Repair::step(const View& view, port::Outbox& out) {
  return {{view, self_, tickets_, last_request_, out}, config_};
}

void Repair::take_over(Duration interval, std::uint64_t rate, Duration scrub_period) {
  config_.interval = interval;
  config_.rate = rate;
  config_.scrub_period = scrub_period;
  backoff_.set_longest(interval);
  hints_.set_longest(interval / 2);
  pace_.set_rate(rate);
}

void Repair::keep_to_periods(const View& view, port::Outbox& out) {
  Step now = step(view, out);
  next_survey_ = std::min(next_survey_, view.now + config_.interval / 2);
  looks_.on_interval(now);
  scrub_.on_ring(now);
  go_on(now);
}

void Repair::start(const View& view, port::Outbox& out) {
  Step now = step(view, out);
  next_survey_ = view.now + config_.interval / 2;
  for (const PartitionId partition : held(view)) trees_.want(partition);
  trees_.start(view.now);
  scrub_.start(view.now);
  looks_.set_peers(view.ring.neighbours_of(self_), now);
  go_on(now);
}

void Repair::on_ring(const View& view, port::Outbox& out) {
  Step now = step(view, out);
  looks_.set_peers(view.ring.neighbours_of(self_), now);
  scrub_.on_ring(now);
  // What has come has no Merkle tree yet, and cannot be compared without. What still comes would be built row by row.
  if (view.ring.stage() != ring::Stage::read_old) next_survey_ = view.now;
  go_on(now);
}

void Repair::on_connected(NodeId peer, const View& view, port::Outbox& out) {
  Step now = step(view, out);
  on_peer_lost(peer);  // it may be another life of it: nothing that the last one said holds
  looks_.on_connected(peer, now);
  go_on(now);
}

void Repair::on_peer_lost(NodeId peer) {
  views_.forget(peer);
  looks_.on_peer_lost(peer);
  gaps_.forget(peer);
  backoff_.forget(peer);
  hints_.forget(peer);
  resync_.on_peer_lost(peer);
  std::erase_if(to_pull_, [&](const auto& entry) { return entry.first.first == peer; });
  for (Pull& pull : pulls_)
    if (pull.peer() == peer) pull.give_up();
  std::erase_if(to_descend_, [&](const Share& share) { return share.first == peer; });
  if (descent_.share().first == peer) descent_.give_up();
  if (exchange_.share().first == peer) exchange_.give_up();
}

void Repair::on_hint_refused(NodeId peer, const View& view, port::Outbox& out) {
  Step now = step(view, out);
  looks_.again(peer, now);
  go_on(now);
}

void Repair::repair_now(const std::vector<PartitionId>& partitions, const View& view, port::Outbox& out) {
  Step now = step(view, out);
  for (const NodeId peer : view.ring.neighbours_of(self_))
    if (is_concerned(peer, partitions, view.ring)) looks_.at_latest(peer, view.now);
  asked_while_building_ |= trees_.building();
  do_what_is_due(now);
  go_on(now);
}

void Repair::begin_resync(Resync::Purpose purpose, std::set<PartitionId> partitions, const View& view,
                          port::Outbox& out) {
  for (const ring::Member& member : view.ring.members())
    if (member.fenced_at) on_peer_lost(member.id);
  resync_.begin(purpose, std::move(partitions), config_);
  Step now = step(view, out);
  if (!resync_.idle()) go_on(now);
}

void Repair::survey_now(const View& view, port::Outbox& out) {
  if (!surveying_) surveying_ = step(view, out).store(storage::Survey{view.ring.partitions_of(self_)});
}

void Repair::on_order(const std::vector<PartitionId>& partitions, const View& view, port::Outbox& out) {
  for (const NodeId peer : view.ring.neighbours_of(self_))
    if (is_concerned(peer, partitions, view.ring)) looks_.twice(peer);
  survey_now(view, out);
  repair_now(partitions, view, out);
}

/// The tree of a partition that still comes would be built row by row.
std::vector<PartitionId> Repair::held(const View& view) const {
  auto partitions = view.ring.partitions_of(self_);
  std::erase_if(partitions, [&](PartitionId partition) { return transfer_.arrivals().misses(partition); });
  return partitions;
}

// --- What arrives -----------------------------------------------------------------------------

void Repair::on_timer(port::Ticket ticket, const View& view, port::Outbox& out) {
  if (ticket != timer_) return;
  armed_for_.reset();
  Step now = step(view, out);
  do_what_is_due(now);
  go_on(now);
}

void Repair::do_what_is_due(Step& step) {
  looks_.on_timer(step);
  gaps_.on_timer(step);
  for (Pull& pull : pulls_) {
    if (const auto due = pull.due(pace_); !due || *due > step.view.now) continue;
    pull.on_timer(pace_, step);
    if (pull.idle()) heed(pull.share(), Pull::Progress::failed, step);
  }
  descent_.on_timer(step);
  if (const auto due = exchange_.due(pace_); due && *due <= step.view.now) exchange_.on_timer(pace_, step);
  trees_.on_timer(step);
  if (const auto due = scrub_.due(); due && *due <= step.view.now) scrub_.on_timer(held(step.view), trees_, step);
  if (step.view.now < next_survey_) return;
  next_survey_ = step.view.now + config_.interval / 2;
  surveying_ = step.store(storage::Survey{step.view.ring.partitions_of(self_)});
}

void Repair::on_storage(port::Ticket ticket, Result<storage::Answer> answer, const View& view, port::Outbox& out) {
  Step now = step(view, out);
  if (ticket == surveying_) {
    surveying_.reset();
    if (answer) keep_up(expect<storage::SurveyAnswer>(*answer), now);
  } else if (looks_.on_storage(ticket, answer, now) || trees_.on_storage(ticket, answer, now) ||
             reaper_.on_storage(ticket, answer, views_, now) || resync_.on_storage(ticket, answer, pace_, now)) {
  } else if (const auto traffic = exchange_.on_storage(ticket, answer, pace_, now)) {
    account(exchange_.share(), *traffic);
  } else if (descent_.on_storage(ticket, answer, now)) {
    heed_descent(now);
  } else if (auto gaps = gaps_.on_storage(ticket, answer)) {
    heed(*std::move(gaps), now);
  } else if (responder_.on_storage(ticket, answer, now)) {
    if (auto agreed = responder_.take_agreed()) heed(*std::move(agreed), now);
  } else {
    for (Pull& pull : pulls_) heed(pull.share(), pull.on_storage(ticket, answer, pace_, now), now);
  }
  go_on(now);
}

void Repair::on_message(NodeId from, wire::RepairMarks marks, const View& view, port::Outbox& out) {
  Step now = step(view, out);
  looks_.on_heard(from, now);
  responder_.on_message(from, std::move(marks), now);
}

void Repair::on_message(NodeId from, const wire::RepairViews& views, const View& view, port::Outbox& out) {
  Step now = step(view, out);
  if (!views.views_wanted && !views.error)
    take_views(from, views, now);
  else if (auto comparison = looks_.on_views(from, views, now))
    heed(from, *std::move(comparison), now);
  go_on(now);
}

void Repair::on_message(NodeId from, wire::PullReply& reply, const View& view, port::Outbox& out) {
  Step now = step(view, out);
  if (resync_.on_reply(from, reply, pace_, now)) return go_on(now);
  const std::uint64_t bytes = transfer::bytes_of(reply);
  for (Pull& pull : pulls_) {
    const Pull::Progress progress = pull.on_reply(from, reply, pace_, now);
    if (progress != Pull::Progress::not_mine) account(pull.share(), {.fetched = bytes});
    heed(pull.share(), progress, now);
  }
  go_on(now);
}

void Repair::on_message(NodeId from, const wire::HandoffOffer& offer, const View& view, port::Outbox& out) {
  Step now = step(view, out);
  hints_.on_offer(from, offer.hints > 0, view.now);
  go_on(now);
}

void Repair::on_message(NodeId from, wire::SumsReply reply, const View& view, port::Outbox& out) {
  Step now = step(view, out);
  if (descent_.on_reply(from, std::move(reply), now)) heed_descent(now);
  go_on(now);
}

void Repair::on_message(NodeId from, wire::DigestsReply reply, const View& view, port::Outbox& out) {
  Step now = step(view, out);
  if (descent_.on_reply(from, std::move(reply), now)) heed_descent(now);
  go_on(now);
}

void Repair::on_message(NodeId from, const wire::ReadReply& reply, const View& view, port::Outbox& out) {
  Step now = step(view, out);
  const auto traffic = exchange_.on_reply(from, reply, pace_, now);
  if (!traffic) return;
  account(exchange_.share(), *traffic);
  go_on(now);
}

void Repair::on_message(NodeId from, const wire::MergeReply& reply, const View& view, port::Outbox& out) {
  Step now = step(view, out);
  if (exchange_.on_reply(from, reply, pace_, now)) go_on(now);
}

/// Nothing else is on its way from one that owns it no more: there is nothing to wait for.
void Repair::on_lacking(transfer::Heir::Lacking lacking, const View& view, port::Outbox& out) {
  Step now = step(view, out);
  for (auto& lacks : lacking.views) note_gap({lacking.former_owner, lacks.partition}, std::move(lacks.seen), view.now);
  go_on(now);
}

void Repair::account(Share share, Exchange::Traffic traffic) {
  PeerView& view = views_.of(share.first, share.second);
  view.bytes_fetched += traffic.fetched;
  view.bytes_pushed += traffic.sent;
}

/// One exchange at a time, and one pull unless its peer is far away. A pull finds out at its beginning what hints and
/// earlier pulls have brought meanwhile, so those of one partition follow each other.
void Repair::begin_next(Step& step) {
  const auto begin_pulls = [&](bool from_owners) {
    for (auto next = to_pull_.begin(); next != to_pull_.end();) {
      const auto entry = next++;
      const auto [peer, partition] = entry->first;
      if (step.view.ring.owns(peer, partition) != from_owners) continue;
      const auto lanes = std::span(pulls_).first(flow::stretch(step.view, peer));
      const auto lane = std::ranges::find_if(lanes, &Pull::idle);
      if (lane == lanes.end()) break;
      const auto has_it = [&, wanted = partition](const Pull& pull) {
        return !pull.idle() && pull.share().second == wanted;
      };
      if (std::ranges::any_of(pulls_, has_it)) continue;
      if (!resync_.covers(partition) && step.view.peers.reachable(peer))
        lane->begin(entry->first, std::move(entry->second), step);
      to_pull_.erase(entry);
    }
  };
  // A former owner cannot stop, nor get its partitions back, before it has been pulled from. So it goes first, and does
  // not wait for hints, which never end under overload.
  begin_pulls(/*from_owners=*/false);
  if (!hints_.until(step.view.now)) begin_pulls(/*from_owners=*/true);
  if (descent_.idle() && exchange_.idle() && !to_descend_.empty())
    descent_.begin(to_descend_.extract(to_descend_.begin()).value(), step);
}

/// The replica that builds last finds all the others' trees.
void Repair::look_again_when_built(Step& step) {
  if (!asked_while_building_ || trees_.building()) return;
  asked_while_building_ = false;
  for (const NodeId peer : step.view.ring.neighbours_of(self_)) looks_.at_latest(peer, step.view.now);
}

void Repair::go_on(Step& step) {
  look_again_when_built(step);
  begin_next(step);
  trees_.go_on(step);
  reaper_.go_on(views_, step);
  resync_.advance(pace_, step);
  Instant wake = next_survey_;
  const auto hints_over = to_pull_.empty() ? std::nullopt : hints_.until(step.view.now);
  for (const auto due : {hints_over, looks_.due(), gaps_.due(), descent_.due(), exchange_.due(pace_),
                         trees_.due(), scrub_.due(), resync_.due(pace_)})
    if (due) wake = std::min(wake, *due);
  for (const Pull& pull : pulls_) wake = std::min(wake, pull.due(pace_).value_or(wake));
  if (armed_for_ && *armed_for_ <= wake) return;
  armed_for_ = wake;
  timer_ = tickets_.next();
  step.out.arm(timer_, wake);
}

std::vector<PartitionId> Repair::take_damaged() { return std::exchange(damaged_, {}); }

/// What is under way rests on what we held before: a pull that went on would claim, in the end, what is lost.
void Repair::start_over(const std::vector<PartitionId>& partitions, const View& view, port::Outbox& out) {
  for (const NodeId peer : view.ring.neighbours_of(self_)) on_peer_lost(peer);
  gaps_ = {};
  responder_.forget();
  for (const PartitionId partition : partitions) {
    views_.start_over(partition);
    trees_.want(partition);
  }
  repair_now(partitions, view, out);
}

Status Repair::status(const View& view) const {
  Status status;
  for (const NodeId peer : view.ring.neighbours_of(self_))
    for (const PartitionId partition : shared_partitions(view.ring, self_, peer)) {
      const PeerView* known = views_.find(peer, partition);
      Status::Pair& pair = status.pairs.emplace_back();
      pair.peer = peer;
      pair.partition = partition;
      pair.bytes_sent = transfer_.bytes_sent({peer, partition});
      if (!known) continue;
      pair.verified = known->verified;
      pair.differs = known->differs;
      pair.bytes_fetched = known->bytes_fetched;
      pair.bytes_sent += known->bytes_pushed;
    }
  for (const auto& [partition, rows] : reaper_.waiting()) {
    if (!view.ring.owns(self_, partition)) continue;  // the count is from before its handover
    Status::Waiting& waiting = status.waiting.emplace_back(partition, rows);
    for (const NodeId replica : view.ring.owners(partition)) {
      if (view.ring.is_excluded(replica)) continue;
      const PeerView* known = views_.find(replica, partition);
      if (replica != self_ && (!known || !known->watermark || known->differs)) waiting.for_whom.push_back(replica);
    }
  }
  for (const Pull& pull : pulls_) {
    status.rows_pulled += pull.rows();
    status.bytes_pulled += pull.bytes();
  }
  status.bytes_pushed = transfer_.bytes_sent() + exchange_.bytes_sent();
  status.tombstones_reaped = reaper_.reaped();
  return status;
}

}  // namespace starling::repair
