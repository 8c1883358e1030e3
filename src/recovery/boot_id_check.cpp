#include "recovery/boot_id_check.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "base/byte_stream.hpp"
#include "base/ensure.hpp"
#include "base/node_files.hpp"
#include "base/planted.hpp"

namespace starling::recovery {

namespace {

using wire::MemberState;

constexpr Duration ask_again = 100ms;
/// After this time a majority suffices, since running members have answered.
constexpr Duration settling = 100ms;
/// How long to query a boot that peers believe is running. They may not have noticed a crash yet.
constexpr Duration duplicate_timeout = 1s;
/// Timeouts for unresponsive peers. A moved node waits longer, because without confirmation it must recover before
/// serving reads.
constexpr Duration answer_timeout = 1s;
constexpr Duration moved_timeout = 1min;

bool is_running(MemberState state) { return state == MemberState::alive || state == MemberState::suspect; }

}  // namespace

BootIdCheck::BootIdCheck(const storage::BootRecord& boot, Address peer, port::Tickets& tickets)
    : self_(boot.node),
      peer_(peer),
      question_(boot.nonce),
      booted_(boot.generation),
      unknown_until_{boot.generation.value - 1},
      elsewhere_(boot.elsewhere),
      tickets_(tickets) {
  ByteReader in(boot.record(record_name));
  const wire::BootId told{Generation{in.varint()}, in.fixed64()};
  const std::uint64_t start_before = in.varint();
  if (!in.finished()) return;
  announced_ = told;
  // If the previous boot wrote this record, no release without boot ids has run since, and the record is complete.
  if (start_before + 1 == booted_.value) unknown_until_ = {};
}

Bytes BootIdCheck::record_of(wire::BootId told) const {
  ByteWriter out(2 * varint_bytes_max + 8);
  out.varint(told.generation.value);
  out.fixed64(told.nonce);
  out.varint(booted_.value);
  return std::move(out).take();
}

void BootIdCheck::start(const ring::Ring& ring, const std::vector<wire::MemberUpdate>& members,
                        const std::vector<Address>& seeds, Instant now, port::Outbox& out) {
  cluster_ = ring.cluster();
  for (const ring::Member& member : ring.members())
    if (member.id != self_) others_.insert(member.id);
  voters_ = ring.voters();
  std::erase(voters_, self_);
  for (const auto& member : members)
    if (others_.contains(member.node)) addresses_.insert(member.peer);
  begun_ = now;
  // Record that this boot began, but keep the last announced boot id until the new one is announced.
  if (announced_) out.store(tickets_.next(), storage::SaveRecord{record_name, record_of(*announced_)});
  on_seeds(seeds, out);
  timer_ = tickets_.next();
  on_timer(timer_, now, out);
}

void BootIdCheck::on_seeds(const std::vector<Address>& seeds, port::Outbox& out) {
  for (const Address& seed : seeds)
    if (addresses_.insert(seed).second && verdict_ == Verdict::none && begun_ != Instant{}) ask(seed, out);
}

void BootIdCheck::ask(Address at, port::Outbox& out) const {
  if (!at || at == peer_) return;
  out.send_datagram(at, wire::encode({.asks = true,
                                      .cluster = cluster_,
                                      .speaker = self_,
                                      .node = self_,
                                      .question = question_,
                                      .life = announced_.value_or(wire::BootId{}),
                                      .state = MemberState::left,
                                      .peer = peer_}));
}

void BootIdCheck::on_timer(port::Ticket ticket, Instant now, port::Outbox& out) {
  if (ticket != timer_ || verdict_ != Verdict::none) return;
  conclude(now);
  if (verdict_ != Verdict::none) return;
  for (const Address& address : addresses_) ask(address, out);
  timer_ = tickets_.next();
  out.arm(timer_, now + ask_again);
}

void BootIdCheck::on_answer(const wire::BootIdQuery& answer, Instant now, port::Outbox& out) {
  // The question is this boot's nonce, so an answer to an earlier boot confirms nothing.
  const bool expected = !answer.asks && answer.question == question_ && answer.cluster == cluster_;
  if (!expected || answer.node != self_ || verdict_ != Verdict::none) return;
  // Only the other process itself proves a clone. A peer's word may be about a process that has crashed since.
  if (answer.speaker == self_) {
    if (!is_running(answer.state)) return;  // it is shutting down
    if (planted(Bug::copy_not_noticed)) return;
    latest_ = answer;
    verdict_ = Verdict::copy;
    return;
  }
  if (!others_.contains(answer.speaker)) {
    if (successors_.size() < others_.size()) successors_.insert(answer.speaker);
    return;
  }
  // Each member counts once, and `latest_` only rises, so a repeated or late answer cannot hide a later boot.
  answers_.insert_or_assign(answer.speaker, answer);
  const auto rank = [](const wire::BootId& life) { return std::tie(life.generation, life.nonce); };
  if (rank(answer.life) > rank(latest_.life)) latest_ = answer;
  probe_duplicate(answer, now, out);
  conclude(now);
}

bool BootIdCheck::runs_elsewhere(const wire::BootIdQuery& answer) const {
  return answer.life.generation && is_running(answer.state) && answer.peer && answer.peer != peer_;
}

/// Queries the other process directly, since peers may not have noticed its exit.
void BootIdCheck::probe_duplicate(const wire::BootIdQuery& answer, Instant now, port::Outbox& out) {
  if (!runs_elsewhere(answer) || duplicate_ == answer.peer) return;
  duplicate_ = answer.peer;
  duplicate_since_ = now;
  addresses_.insert(duplicate_);
  ask(duplicate_, out);
}

bool BootIdCheck::is_ours(const wire::BootId& life) const {
  if (!life.generation || life.generation <= unknown_until_) return true;
  if (!announced_) return false;
  // A boot id is stored before it is announced. Peers can thus lag behind this directory, but never be ahead of it.
  return life.nonce == announced_->nonce || life.generation < announced_->generation;
}

void BootIdCheck::conclude(Instant now) {
  ensure(verdict_ == Verdict::none, "a verdict is final");
  if (duplicate_since_ && now < *duplicate_since_ + duplicate_timeout) return;
  // Half of the other voters and this node are a majority.
  const auto confirmations = std::ranges::count_if(voters_, [this](NodeId voter) { return answers_.contains(voter); });
  const bool enough = answers_.size() == others_.size() ||
                      (2 * static_cast<std::size_t>(confirmations) >= voters_.size() && now >= begun_ + settling);
  const bool may_be_confirmed = is_ours(latest_.life) && answers_.size() + successors_.size() < others_.size();
  const bool given_up = now >= begun_ + (elsewhere_ && may_be_confirmed ? moved_timeout : answer_timeout);
  if (!enough && !given_up) return;
  // One witness of an unknown boot outweighs any number of confirmations, and silence confirms nothing.
  if (!is_ours(latest_.life))
    verdict_ = Verdict::behind;
  else
    verdict_ = enough ? Verdict::original : Verdict::unheard;
}

std::string BootIdCheck::clone_message() const {
  return with_node_files(fmt::format(
      "node {} runs at {}: this data directory is a copy of that node's, which keeps running. To clone the cluster, "
      "start copies of all its nodes with the same new name in cluster.fork. To add a member, delete the copy's files",
      to_string(self_), to_string(latest_.peer)));
}

wire::BootIdQuery answer_to(const wire::BootIdQuery& call, NodeId speaker, const wire::MemberUpdate* known) {
  wire::BootIdQuery answer{.cluster = call.cluster, .speaker = speaker, .node = call.node, .question = call.question};
  if (known == nullptr) return answer;
  answer.life = {known->generation, known->nonce};
  answer.state = known->state;
  answer.peer = known->peer;
  return answer;
}

}  // namespace starling::recovery
