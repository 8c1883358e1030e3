#include "atomic/round.hpp"

#include <algorithm>
#include <bit>

#include "causal/codec.hpp"
#include "causal/lost_row.hpp"

namespace starling::atomic {

Tally::Tally(const ring::Ring& ring, PartitionId partition, NodeId self, Quorum quorum)
    : voters_(ring.owners(partition)) {
  const auto read = ring.preference_list(partition);
  const bool both = quorum != Quorum::read_list;
  const auto written = ring.write_lists(partition);
  for (std::size_t i = 0; i < lists_.size(); ++i)
    for (const NodeId node : both ? written[i] : read) lists_[i] |= bit(node);
  required_ = quorum == Quorum::all ? lists_[0] | lists_[1] : bit(self);
}

std::uint32_t Tally::bit(NodeId node) const {
  const auto found = std::ranges::find(voters_, node);
  return found == voters_.end() ? 0 : 1U << (found - voters_.begin());
}

bool Tally::suffice(std::uint32_t votes) const {
  const auto has_majority = [&](std::uint32_t list) { return 2 * std::popcount(votes & list) > std::popcount(list); };
  return (votes & required_) == required_ && std::ranges::all_of(lists_, has_majority);
}

Result<> Promises::add(const wire::AtomicPromise& promise) {
  auto row = causal::decode_filled_object(promise.object);
  if (!row) return std::unexpected(std::move(row.error()));
  const std::uint64_t digest = causal::digest(*row);
  const bool values_omitted = own_digest_ == digest;
  if (!own_digest_) own_digest_ = digest;
  settled_ &= promise.settled && digest == *own_digest_;
  receipts_.insert(receipts_.end(), promise.receipts.begin(), promise.receipts.end());
  remembered_ms_ = std::min(remembered_ms_, promise.remembered_ms);

  // A sweep needs every replica's vote. So a row that covers a verified replica's value with nothing was lost.
  const auto lost_by = [](const causal::Object& other, const causal::Object& intact) {
    return !other.live() && causal::check_for_lost_row(intact, other) != causal::JoinCheck::sound;
  };
  if (verified_ && lost_by(*row, joined_)) return {};
  if (promise.verified && !values_omitted && lost_by(joined_, *row)) joined_ = {};
  verified_ |= promise.verified && row->live();
  joined_ = causal::join(std::move(joined_), *std::move(row));
  return {};
}

Result<Register> Promises::top() const { return top_of(joined_); }

}  // namespace starling::atomic
