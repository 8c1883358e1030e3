#include "membership/membership.hpp"

#include <algorithm>
#include <utility>

#include "base/planted.hpp"
#include "membership/precedence.hpp"
#include "membership/rumours.hpp"
#include "ring/lineage.hpp"
#include "wire/codec.hpp"

namespace starling::membership {

namespace {

/// Also what it costs when a member's datagrams always come from another address than it names.
constexpr Duration question_period = 5s;
/// An unknown member of the ring is unreachable until it has answered.
constexpr Duration member_question_period = 1s;
constexpr std::size_t connected_founders_max = 16;

}  // namespace

Membership::Membership(Profile profile, wire::MemberUpdate self, Random random)
    : profile_(profile),
      random_(random),
      view_(profile_, std::move(self)),
      courier_(profile_, view_),
      prober_(profile_, view_, courier_, random_.fork()),
      relays_(view_, courier_, random_.fork()),
      outreach_(profile_.probe_period, former_, random_.fork()),
      push_pulls_(profile_, random_.fork()) {}

void Membership::start(ClusterId cluster, std::vector<wire::MemberUpdate> known, Instant now, port::Outbox& out) {
  courier_.join(cluster);
  const auto connected = std::exchange(connected_early_, {});
  port::Outbox withheld;
  for (const auto& member : known) {
    // One without a generation is a founder, whose address the record of the cluster keeps for ever.
    const bool is_former = !former_.is_in_ring(member.node) && (!is_live(member.state) || !member.generation);
    if (is_former && member.node != self().node) continue;
    const auto early = connected.find(member.node);
    const bool has_moved = early != connected.end() && early->second != member.peer;
    if (has_moved) connected_early_.insert(*early);
    view_.remember(member, has_moved ? withheld : out);
  }
  view_.announce_ourselves();
  // What they sent before this start was not answered.
  for (const auto& [node, address] : connected)
    if (!view_.members().is_live(node)) tell(address, node, out);
  prober_.start(now);
  push_pulls_.start(now);
  begin_to_reach_out(now, out);
  rearm(now, out);
}

void Membership::on_ring(Epoch epoch, std::set<NodeId> members, port::Outbox& out, wire::Version required) {
  for (const NodeId node : members)
    if (const auto* member = view_.members().find(node); member && former_.is_former(node, view_.members()))
      out.add(port::Introduce{node, member->peer});
  former_.on_ring(std::move(members), ring::lineage_of(epoch) > ring::lineage_of(courier_.epoch()), view_.members());
  required_ = required;
  courier_.set_epoch(epoch);
}

void Membership::introduce_ourselves(port::Outbox& out, bool founding) const {
  const bool by_datagram = founding && view_.size() > connected_founders_max;
  wire::PushPull introduction{.reply_wanted = false, .epoch = courier_.epoch(), .members = {self()}};
  // A member of which only the address is known has introduced itself before this node was there to hear it.
  std::size_t questions = 3;
  for (const NodeId node : view_.members().live()) {
    introduction.reply_wanted = questions > 0 && !view_.find(node)->generation;
    questions -= introduction.reply_wanted ? 1 : 0;
    if (by_datagram && !introduction.reply_wanted && !view_.find(node)->generation)
      courier_.introduce(view_.find(node)->peer, ring::Feature::datagram_introductions.since.protocol, out);
    else
      out.send(node, introduction);
  }
}

void Membership::set_http(std::string address) {
  ensure(!is_started(), "a node has one HTTP address for each boot");
  view_.set_http(std::move(address));
}

void Membership::move_to(Address peer, Address client, Instant now, port::Outbox& out) {
  if (view_.self().has_left()) return;
  view_.move_to(peer, client);
  if (!is_started()) return;
  view_.announce_ourselves();
  push_pulls_.hurry(now);
  begin_to_reach_out(now, out);
  rearm(now, out);
}

void Membership::leave(Instant now, port::Outbox& out) {
  if (!is_started() || view_.self().has_left()) return;
  view_.leave();
  rearm(now, out);
}

bool Membership::departed() const {
  return !is_started() ||
         (view_.self().has_left() && (view_.members().live().empty() || !view_.news().holds(view_.self().id())));
}

bool Membership::reachable(NodeId node) const {
  return node == view_.self().id() || (view_.members().is_live(node) && !broken_.contains(node));
}

wire::Version Membership::spoken_by_all() const {
  wire::Version version = self().speaks;
  for (const NodeId node : former_.ring()) version = std::min(version, speaks(node));
  return version;
}

wire::Version Membership::speaks(NodeId node) const {
  const auto* member = view_.find(node);
  return member ? std::max(member->speaks, required_) : required_;
}

bool Membership::suspected(NodeId node) const {
  const auto* member = view_.members().find(node);
  return member && member->state == wire::MemberState::suspect;
}

std::optional<Membership::EpochHeard> Membership::newer_epoch() const {
  if (highest_epoch_.epoch <= courier_.epoch()) return std::nullopt;
  return highest_epoch_;
}

std::vector<wire::MemberUpdate> Membership::members() const {
  auto everybody = whole_state(view_);
  std::sort(everybody.begin(), everybody.end(), [](const auto& a, const auto& b) { return a.node < b.node; });
  return everybody;
}

// --- What arrives ---------------------------------------------------------------------------------

void Membership::on_datagram(Address from, BytesView bytes, Instant now, port::Outbox& out) {
  if (!is_started()) return;
  const auto datagram = wire::decode_datagram(bytes, self().speaks);
  if (!datagram) {
    out.notice(port::NoticeKind::datagram_malformed, port::Severity::count, {}, datagram.error().message);
    return;
  }
  if (datagram->cluster != courier_.cluster()) {
    strangers_.on_datagram(from, *datagram, bytes.size(), courier_, now, out);
    return;
  }
  const Sender sender = sender_of(from, *datagram, bytes.size());
  hear_epoch(sender.node, datagram->epoch);
  for (const auto& update : datagram->updates) {
    const bool appeared = hear(discount_rumour(update, view_.members()), datagram->epoch, now, out);
    // One that is new, or back, speaks for itself: let each learn at once what the other knows.
    if (appeared && update.node == sender.node) out.send(sender.node, our_state());
    if (is_verdict_on_suspect(update, view_.members())) view_.confirm(update.node);
  }
  ask_who_it_is(sender, now, out);
  if (sender.node != view_.self().id()) on_body(sender, datagram->body, now, out);
  rearm(now, out);
}

void Membership::ask_who_it_is(const Sender& sender, Instant now, port::Outbox& out) {
  const auto* member = view_.find(sender.node);
  const bool is_needed = member == nullptr && former_.ring().contains(sender.node);
  const Instant due = is_needed ? next_question_ - (question_period - member_question_period) : next_question_;
  if ((member && member->peer == sender.address) || now < due) return;
  next_question_ = now + question_period;
  out.send(sender.address, our_state());
}

/// Judged by what we knew before the datagram came: its own words prove nothing.
Membership::Sender Membership::sender_of(Address from, const wire::Datagram& datagram, std::size_t bytes) const {
  const auto* member = view_.find(datagram.from);
  const bool known = member && member->peer == from;
  return {.address = from, .node = datagram.from, .reply_bytes_max = known ? wire::datagram_bytes_max : bytes};
}

void Membership::on_body(const Sender& sender, const wire::Datagram::Body& body, Instant now, port::Outbox& out) {
  if (const auto* ping = std::get_if<wire::Ping>(&body)) {
    // Meant for another that lived at our address: it is gone, and must be found so.
    if (ping->target && ping->target != view_.self().id()) return;
    courier_.send({.to = sender.address,
                   .reader = sender.node,
                   .body = wire::Ack{ping->sequence},
                   .bytes_max = sender.reply_bytes_max},
                  out);
  } else if (const auto* request = std::get_if<wire::PingRequest>(&body)) {
    relays_.ask({sender.address, sender.node, sender.reply_bytes_max}, *request, now, out);
  } else if (const auto* ack = std::get_if<wire::Ack>(&body)) {
    if (prober_.on_ack(sender.node, ack->sequence)) view_.feel_better(out);
    relays_.on_ack(sender.node, ack->sequence, out);
  } else if (const auto* nack = std::get_if<wire::Nack>(&body)) {
    prober_.on_nack(sender.node, nack->sequence);
  }
}

void Membership::on_connected(NodeId node, const Address& address, port::Outbox& out) {
  broken_.erase(node);
  breaks_.on_connected(node);
  if (!is_started()) connected_early_[node] = address;
  const auto* member = view_.members().find(node);
  const bool is_missed = member != nullptr && !is_live(member->state) && !planted(Bug::dead_forgotten);
  if (is_missed && !view_.self().has_left()) tell(address, node, out);
}

void Membership::on_disconnected(NodeId node, Instant now, port::Outbox& out) {
  if (const auto* known = connected_early_.erase(node) != 0 ? view_.members().find(node) : nullptr)
    out.add(port::Introduce{node, known->peer});
  broken_.insert(node);
  breaks_.on_disconnected(node, now);
  if (!is_started() || !former_.is_former(node, view_.members())) return;
  out.add(port::ForgetPeer{node});
  broken_.erase(node);
  breaks_.forget(node);
}

void Membership::on_message(NodeId from, const wire::StreamPing& ping, Instant, port::Outbox& out) {
  broken_.erase(from);
  if (is_started()) out.send(from, wire::StreamAck{ping.sequence});
}

void Membership::on_message(NodeId from, const wire::StreamAck& ack, Instant now, port::Outbox& out) {
  broken_.erase(from);
  if (prober_.on_ack(from, ack.sequence)) view_.feel_better(out);
  if (is_started()) rearm(now, out);
}

void Membership::on_message(NodeId from, const wire::PushPull& state, Instant now, port::Outbox& out) {
  broken_.erase(from);
  if (!is_started()) return;
  hear_epoch(from, state.epoch);
  for (const auto& update : state.members) hear(discount_rumour(update, view_.members()), state.epoch, now, out);
  const bool is_introduction = state.members.size() == 1;
  if (state.reply_wanted)
    out.send(from, our_state(/*reply_wanted=*/false));
  else if (!is_introduction)
    push_pulls_.on_answer();
  rearm(now, out);
}

bool Membership::admit(const wire::MemberUpdate& said, Epoch epoch) {
  if (former_.ring().contains(said.node)) return true;
  // Older releases never forget a node. But a sender with a newer ring may know a member that we do not.
  if (!is_live(said.state) && !former_.is_in_ring(said.node) && epoch <= courier_.epoch()) return false;
  const auto& all = view_.members().all();
  if (all.size() < members_max) return true;
  if (!is_live(said.state)) return false;
  const auto former =
      std::ranges::find_if(all, [&](const auto& one) { return former_.is_former(one.first, view_.members()); });
  if (former == all.end()) return false;
  forget(former->first);
  return true;
}

void Membership::forget(NodeId node) {
  view_.forget(node);
  broken_.erase(node);
  breaks_.forget(node);
}

bool Membership::hear(const wire::MemberUpdate& said, Epoch epoch, Instant now, port::Outbox& out) {
  if (view_.find(said.node) == nullptr && !(is_well_formed(said) && admit(said, epoch))) return false;
  const auto change = view_.hear(said, now, out);
  if (change.before == wire::MemberState::dead && change.is_live()) push_pulls_.hurry(now);
  const bool appeared = change.changed && change.is_live() && !change.was_live();
  if (change.rebooted) {
    // What we knew of its connection is of another time.
    broken_.erase(said.node);
    breaks_.forget(said.node);
  }
  if (appeared) prober_.add(said.node);
  if (appeared && !change.moved && !former_.is_in_ring(said.node))  // its address may have been forgotten
    out.add(port::Introduce{said.node, view_.find(said.node)->peer});
  return appeared;
}

void Membership::hear_epoch(NodeId from, Epoch epoch) {
  if (epoch >= highest_epoch_.epoch && from != view_.self().id()) highest_epoch_ = {epoch, from};
}

void Membership::on_seeds(std::vector<Address> seeds, Instant now, port::Outbox& out) {
  outreach_.set_seeds(std::move(seeds));
  if (!is_started()) return;
  begin_to_reach_out(now, out);
  rearm(now, out);
}

// --- What time brings -----------------------------------------------------------------------------

void Membership::on_timer(std::uint64_t number, Instant now, port::Outbox& out) {
  const Duration late = schedule_.lateness_of(number, now);
  if (late < Duration::zero()) return;
  if (late > profile_.probe_period) {
    prober_.abandon(now);
    relays_.clear();
    view_.on_stall(late, out);
  }
  do_what_is_due(now, out);
  rearm(now, out);
}

void Membership::do_what_is_due(Instant now, port::Outbox& out) {
  gossip(now, out);
  relays_.send_nacks(now, out);
  if (view_.self().has_left()) return;
  judge(now, out);
  probe(now, out);
  reach_out(now, out);
  exchange_state(now, out);
}

void Membership::judge(Instant now, port::Outbox& out) {
  for (const NodeId node : view_.take_last_calls(now)) {
    const wire::MemberUpdate& suspect = *view_.find(node);
    tell(suspect.peer, node, out);
    // A few lost datagrams must not cost a working connection. An accuser's probe has already tried its connection.
    if (breaks_.is_connected(node) && std::ranges::count(suspect.accusers, self().node) == 0)
      out.send(node, wire::PushPull{.reply_wanted = true, .epoch = courier_.epoch(), .members = {suspect}});
  }
  view_.bury_expired(now, out);
}

void Membership::probe(Instant now, port::Outbox& out) {
  while (const auto failure = prober_.advance(now, out)) {
    out.notice(port::NoticeKind::probe_failed, port::Severity::count, failure->target);
    // A crash that all helpers confirm says nothing against us; helpers that are silent too do.
    if (failure->unconfirmed) view_.feel_worse(out);
    view_.accuse(failure->target, now, out);
  }
}

void Membership::gossip(Instant now, port::Outbox& out) {
  if (now < next_gossip()) return;
  last_gossip_ = now;
  for (const NodeId node : view_.members().choose_live(profile_.gossip_fanout, random_))
    courier_.send({.to = view_.find(node)->peer, .reader = node, .body = wire::Gossip{}}, out);
}

void Membership::begin_to_reach_out(Instant now, port::Outbox& out) {
  for (const auto& contact : outreach_.begin(view_.members(), self().peer, now))
    tell(contact.address, contact.node, out);
}

void Membership::reach_out(Instant now, port::Outbox& out) {
  if (now < outreach_.deadline()) return;
  // Who is unreachable gets no request, so nobody else would ever try the connection again.
  for (const NodeId node : broken_)
    if (view_.members().is_live(node)) out.send(node, wire::StreamPing{random_.next()});
  if (const auto contact = outreach_.take_turn(view_.members(), self().peer, now))
    tell(contact->address, contact->node, out);
  for (const auto& member : former_.take_due(view_.members(), now)) tell(member.peer, member.node, out);
  for (const NodeId node : former_.take_expired(view_.members(), now)) forget(node);
}

void Membership::tell(Address to, NodeId node, port::Outbox& out) {
  courier_.send({.to = to, .reader = node, .body = wire::Ping{random_.next(), {}}}, out);
}

void Membership::exchange_state(Instant now, port::Outbox& out) {
  if (!push_pulls_.take_due(now, view_.size())) return;
  const auto partner = view_.members().choose_live(1, random_);
  if (!partner.empty()) out.send(partner.front(), our_state());
  if (!partner.empty() && push_pulls_.answered()) return;
  if (const auto contact = outreach_.choose(view_.members(), self().peer)) out.send(contact->address, our_state());
}

wire::PushPull Membership::our_state(bool reply_wanted) const {
  return {.reply_wanted = reply_wanted, .epoch = courier_.epoch(), .members = whole_state(view_)};
}

/// Only while there is something to say and a member to hear it.
Instant Membership::next_gossip() const {
  if (view_.news().empty() || view_.members().live().empty()) return never;
  return last_gossip_ + profile_.gossip_period;
}

void Membership::rearm(Instant now, port::Outbox& out) {
  Instant next = std::min(next_gossip(), relays_.deadline());
  if (!view_.self().has_left())
    next = std::min({next, view_.next_judgement(), prober_.deadline(), outreach_.deadline(), push_pulls_.deadline()});
  schedule_.wake_at(next, now, out);
}

}  // namespace starling::membership
