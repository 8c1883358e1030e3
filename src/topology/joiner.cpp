#include "topology/joiner.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/node_name.hpp"
#include "wire/codec.hpp"

namespace starling::topology {

namespace {

constexpr Duration ask_period = 1s;
/// At a time.
constexpr std::size_t members_asked = 8;
/// Others may just be starting.
constexpr Duration unfounded_patience = 5s;
constexpr Duration unfounded_lifetime = 10s;

}  // namespace

void Joiner::ask(std::vector<Address> seeds, bool at_once, Instant now, port::Outbox& out) {
  seeds_ = std::move(seeds);
  at_once_ = at_once_ || at_once;
  if (stage_ != Stage::idle) return;
  stage_ = Stage::asking;
  ask_everybody(now, out);
}

void Joiner::stop() {
  stage_ = Stage::idle;
  ring_.reset();
  invitation_.reset();
  inviters_.clear();
  members_.clear();
  unfounded_.clear();
  unfounded_changed_.reset();
  held_.clear();
  held_logged_.clear();
  at_once_ = false;
}

void Joiner::on_invite(NodeId from, wire::JoinInvite invite, Instant now, port::Outbox& out) {
  if (stage_ == Stage::storing || invitation_) return;
  if (std::ranges::count(inviters_, from) > 0) return ask_everybody(now, out);
  Bytes record = wire::encode_kept(invite);
  invitation_ = {from, std::move(invite)};
  invitation_save_ = tickets_.next();
  out.store(invitation_save_, storage::SaveRecord{invitation_record_name, std::move(record)});
}

Result<void> Joiner::resume(BytesView invitation_record, Instant now, port::Outbox& out) {
  auto message = wire::decode_kept(invitation_record);
  if (!message) return std::unexpected(std::move(message.error()));
  auto* invite = std::get_if<wire::JoinInvite>(&*message);
  if (!invite) return fail(ErrorCode::malformed, "the record of an invitation is malformed");
  follow({{}, std::move(*invite)}, now, out);
  return {};
}

void Joiner::follow(Invitation invitation, Instant now, port::Outbox& out) {
  if (invitation.from) inviters_.push_back(invitation.from);
  learn(invitation.invite.contacts);
  at_once_ = true;
  stage_ = Stage::asking;
  ask_everybody(now, out);
}

void Joiner::ask_everybody(Instant now, port::Outbox& out) {
  const wire::JoinAsk ask{.node = config_.node,
                          .name = config_.name,
                          .zone = config_.zone,
                          .weight = config_.weight,
                          .peer = config_.peer,
                          .at_once = at_once_,
                          .speaks = config_.speaks,
                          .machine = config_.machine,
                          .announces_name = config_.announces_name,
                          .usage = config_.usage,
                          .takes_over = config_.takes_over,
                          .installation = config_.installation,
                          .node_count = config_.node_count};
  for (const Address& seed : seeds_)
    if (seed != config_.peer) out.send(seed, ask);
  for (const Address& member : next_members())
    if (std::ranges::count(seeds_, member) == 0) out.send(member, ask);
  for (const NodeId inviter : inviters_) out.send(inviter, ask);
  arm(now, out);
}

std::vector<Address> Joiner::next_members() {
  const std::size_t count = std::min(members_.size(), members_asked);
  const auto rest = members_.begin() + static_cast<std::ptrdiff_t>(count);
  std::vector<Address> next(members_.begin(), rest);
  std::rotate(members_.begin(), rest, members_.end());
  return next;
}

void Joiner::arm(Instant now, port::Outbox& out) {
  timer_ = tickets_.next();
  out.arm(timer_, now + ask_period);
}

void Joiner::on_timer(port::Ticket ticket, Instant now, port::Outbox& out) {
  if (stage_ == Stage::idle || ticket != timer_) return;
  if (asking()) {
    tell_unfounded(now, out);
    return ask_everybody(now, out);
  }
  arm(now, out);  // should the welcome not be kept, it asks again
}

void Joiner::on_unfounded(const Address& peer, Instant now) {
  if (!asking() || peer == config_.peer || unfounded_.size() >= ring::members_max) return;
  if (unfounded_.insert_or_assign(peer, now).second) unfounded_changed_ = now;
}

/// Members tell a node that asks where others are.
bool Joiner::nobody_is_in_a_cluster() const { return asking() && members_.empty() && !unfounded_.empty(); }

void Joiner::tell_unfounded(Instant now, port::Outbox& out) {
  const auto is_silent = [&](const auto& entry) { return now >= entry.second + unfounded_lifetime; };
  if (std::erase_if(unfounded_, is_silent) > 0) unfounded_changed_ = now;
  if (!nobody_is_in_a_cluster() || !unfounded_changed_ || now < *unfounded_changed_ + unfounded_patience) return;
  unfounded_changed_.reset();
  out.notice(port::NoticeKind::not_founded, port::Severity::warning, {}, waiting_for());
}

void Joiner::on_welcome(NodeId from, const wire::JoinWelcome& welcome, port::Outbox& out) {
  if (!asking()) return;
  const bool is_foreign = welcome.installation != config_.installation;
  held_ = welcome.held;
  if (is_foreign)
    held_ = fmt::format(
        "this node does not join: the members at its seeds have cluster.installation \"{}\", and it has \"{}\". "
        "Correct its setting or seeds, unless those members are an earlier installation that is shutting down",
        welcome.installation, config_.installation);
  if (!held_.empty() && std::exchange(held_logged_, held_) != held_)
    out.notice(port::NoticeKind::join_refused, port::Severity::warning, {}, held_);
  if (is_foreign) return;
  if (welcome.ring.empty()) return learn(welcome.contacts);
  auto ring = ring::decode_ring(welcome.ring);
  if (!ring) {
    return out.notice(port::NoticeKind::message_malformed, port::Severity::warning, from,
                      "a welcome message has an invalid ring: " + ring.error().message);
  }
  if (!ring->find(config_.node)) return;
  stage_ = Stage::storing;
  ring_ = std::move(*ring);
  cluster_ = {ring_->cluster(), welcome.secret, welcome.founder, welcome.contacts};
  for (const auto& contact : welcome.contacts)
    if (contact.node != config_.node) out.add(port::Introduce{contact.node, contact.peer});
  out.store(tickets_.next(), storage::SaveRecord{cluster_record_name, encode(cluster_)});
  save_ = tickets_.next();
  out.store(save_, storage::SaveRecord{ring_record_name, welcome.ring});
}

void Joiner::learn(const std::vector<wire::FoundingPropose::Contact>& contacts) {
  std::set<Address> known(members_.begin(), members_.end());
  known.insert(config_.peer);
  for (const auto& contact : contacts)
    if (members_.size() < ring::members_max && known.insert(contact.peer).second) members_.push_back(contact.peer);
}

std::optional<Founded> Joiner::on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, Instant now,
                                         port::Outbox& out) {
  if (invitation_ && ticket == invitation_save_) {
    auto invitation = *std::exchange(invitation_, std::nullopt);
    if (answer && stage_ != Stage::storing) follow(std::move(invitation), now, out);
    return std::nullopt;  // what could not be saved is said again
  }
  if (stage_ != Stage::storing || ticket != save_) return std::nullopt;
  if (!answer) {
    stage_ = Stage::asking;
    ring_.reset();
    return std::nullopt;
  }
  // The contacts are from gossip, which learns of a node only after that has stored a ring.
  const bool was_member =
      std::ranges::count(cluster_.contacts, config_.node, &wire::FoundingPropose::Contact::node) > 0;
  Founded joined{cluster_, *std::move(ring_), was_member};
  stop();
  return joined;
}

std::string Joiner::waiting_for() const {
  if (!held_.empty()) return held_;
  if (nobody_is_in_a_cluster()) {
    std::set<Address> peers{config_.peer};
    for (const auto& [peer, heard] : unfounded_) peers.insert(peer);
    std::string list;
    for (const Address& peer : peers) list += " " + to_string(peer);
    return fmt::format(
        "there is no cluster yet: neither this node nor any that it has found is in one. Create it once, naming all "
        "initial members: 'kvcli cluster init{}'",
        list);
  }
  const std::string name = config_.node_count > 1 ? std::string(machine_prefix) + config_.machine : config_.name;
  const std::string command = fmt::format("'kvcli cluster join {}'", name.empty() ? "NODE" : name);
  if (seeds_.empty() && inviters_.empty() && members_.empty())
    return "this node is in no cluster and has no seeds to ask: run " + command;
  if (!at_once_)
    return "this node waits for an operator to let it join: run " + command + " on a member" +
           (config_.takes_over ? ". If it is a member that has lost its disk, it takes over its place by itself" : "");
  if (inviters_.empty() && members_.empty() && seeds_ == std::vector{config_.peer})
    return "this node is in no cluster, and its only seed is itself: mount its disk, or add a member to 'cluster.seeds'";
  std::string asked;
  for (const Address& seed : seeds_) asked += (asked.empty() ? "" : ", ") + to_string(seed);
  return fmt::format("this node asks to join the cluster{}; see 'kvcli cluster status' there",
                     asked.empty() ? std::string(" that has invited it") : " of " + asked);
}

}  // namespace starling::topology
