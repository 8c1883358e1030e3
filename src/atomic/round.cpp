#include "atomic/round.hpp"

#include <algorithm>
#include <bit>

#include "atomic/retired_receipts.hpp"
#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "causal/lost_row.hpp"

namespace starling::atomic {

namespace {

// These use causal::client_id_bits, which only plain keys need.
constexpr std::uint32_t chosen_flag = 1U << 4;  ///< the recorded votes are a majority; this outlasts a ring change
constexpr unsigned voters_shift = 5;            ///< Tally::bit(), in the ballot's version of the partition

}  // namespace

std::uint32_t vote_flags(const ring::Ring& ring, PartitionId partition, NodeId proposer, NodeId acceptor) {
  const Tally tally(ring, partition);
  const std::uint32_t votes = tally.bit(proposer) | tally.bit(acceptor);
  return votes << voters_shift | (tally.choose(votes) ? chosen_flag : 0);
}

bool are_majority(std::uint32_t flags, const causal::Sibling& proposal, const Tally& tally, Epoch version) {
  // Holding a copy is no vote, so only recorded voters count. Their bits mean nothing in another version's lists.
  return (flags & chosen_flag) != 0 || (ballot_of(proposal).epoch == version && tally.choose(flags >> voters_shift));
}

bool shows_chosen(const causal::Object& row) {
  const causal::Sibling* top = top_sibling(row);
  return top == nullptr || (top->flags & chosen_flag) != 0;
}

Tally::Tally(const ring::Ring& ring, PartitionId partition) {
  for (const NodeId node : ring.preference_list(partition)) voters_.at(size_++) = node;
  lists_.fill((1U << size_) - 1);
  for (std::size_t i = 0; i < lists_.size() && !ring.settled(); ++i) {
    const std::span<const NodeId> written = ring.write_lists(partition)[i];
    lists_[i] = 0;
    for (const NodeId node : written) {
      if (bit(node) == 0) voters_.at(size_++) = node;
      lists_[i] |= bit(node);
    }
  }
}

Tally::Tally(const ring::Ring& ring, PartitionId partition, NodeId self, Quorum quorum) : Tally(ring, partition) {
  if (quorum == Quorum::read_list) lists_.fill((1U << ring.preference_list(partition).size()) - 1);
  required_ = quorum == Quorum::all ? lists_[0] | lists_[1] : bit(self);
  for (const NodeId node : voters()) {
    if (node == self || !ring.is_fenced(node)) continue;
    no_ |= bit(node);
    if (ring.is_excluded(node)) required_ &= ~bit(node);  // its resync drops the proposals that a sweep would cover
  }
}

bool Tally::suffice(std::uint32_t votes) const { return (votes & required_) == required_ && choose(votes); }

bool Tally::choose(std::uint32_t votes) const {
  const auto has_majority = [&](std::uint32_t list) { return 2 * std::popcount(votes & list) > std::popcount(list); };
  return has_majority(lists_[0]) && (lists_[1] == lists_[0] || has_majority(lists_[1]));
}

void Promises::add(const wire::AtomicPromise& promise, causal::Object&& row, std::uint32_t sender) {
  ensure(sender != 0, "only a voter promises");
  const std::uint64_t digest = causal::digest(row);
  const bool values_omitted = own_digest_ == digest;
  const bool is_own = !own_digest_;
  if (is_own) own_digest_ = digest;
  after_crash_ |= promise.after_crash;
  settled_ &= promise.settled && digest == *own_digest_;
  for (const causal::Sibling& copy : row.siblings)
    flags_.emplace_back(copy.dot, copy.flags | (planted(Bug::copy_counted_as_vote) ? sender << voters_shift : 0));
  for (const wire::AtomicReceipt& receipt : promise.receipts) retired_.add(from_wire(receipt));
  // A receipt may be at just one of this majority, so the shortest memory counts.
  remembered_ms_ = std::min(remembered_ms_, promise.remembered_ms);
  cached_ms_ = std::min(cached_ms_, promise.cached_ms);

  // A sweep needs every replica's vote. So a row that covers a verified replica's value with nothing was lost.
  const auto lost_by = [](const causal::Object& other, const causal::Object& intact) {
    return !other.live() && causal::check_for_lost_row(intact, other) != causal::JoinCheck::sound;
  };
  const bool lost_there = verified_ && lost_by(row, joined_);
  const bool lost_here = !is_own && promise.verified && !values_omitted && lost_by(joined_, row);
  row_lost_ |= lost_there || lost_here;
  if (lost_there) return;
  if (lost_here) joined_ = {};
  verified_ |= promise.verified && row.live();
  joined_ = is_own ? std::move(row) : causal::join(std::move(joined_), std::move(row));
}

void Promises::add_refused(const causal::Object& row) {
  if (const causal::Sibling* top = top_sibling(row)) refused_.emplace_back(top->dot, ballot_of(*top));
}

bool Promises::miss_proposal() const {
  if (!after_crash_) return false;
  const causal::Sibling* top = top_sibling(joined_);
  return std::ranges::any_of(refused_, [&](const auto& proposal) {
    const auto& [dot, ballot] = proposal;
    return !joined_.context.covers(dot) && (top == nullptr || !outranks(ballot_of(*top), ballot));
  });
}

std::uint64_t Promises::retired_sequence(std::uint64_t fingerprint) const {
  std::uint64_t last = 0;
  for (const Receipt& receipt : retired_.others.entries)
    if (receipt.fingerprint == fingerprint) last = std::max(last, receipt.version);
  return last;
}

Result<Register> Promises::top() const { return top_of(joined_); }

std::uint32_t Promises::flags_of(causal::Dot proposal) const {
  std::uint32_t all = 0;
  for (const auto& [dot, flags] : flags_) all |= dot == proposal ? flags : 0;
  return all;
}

/// A later value that is chosen would be at one of this majority. So the top is the key's value whatever was promised.
bool Promises::prove_chosen(const Tally& tally, Epoch version) const {
  ensure(own_digest_.has_value(), "a proof rests on rows that were read");
  const causal::Sibling* top = top_sibling(joined_);
  if (settled_ || top == nullptr || row_lost_) return settled_;
  return are_majority(flags_of(top->dot), *top, tally, version);
}

bool Promises::is_proposed_by(std::uint32_t voter) const {
  const causal::Sibling* top = top_sibling(joined_);
  return top != nullptr && (flags_of(top->dot) >> voters_shift == voter || planted(Bug::foreign_ballot_reused));
}

}  // namespace starling::atomic
