#include "topology/witnessed_votes.hpp"

#include <algorithm>
#include <utility>

#include "base/byte_stream.hpp"

namespace starling::topology {

namespace {

constexpr std::uint8_t witnessed_votes_format = 1;

}  // namespace

wire::WitnessedVote latest(const wire::WitnessedVote& a, const wire::WitnessedVote& b) {
  if (a.epoch != b.epoch) return a.epoch > b.epoch ? a : b;
  return {a.epoch, std::max(a.promised, b.promised), std::max(a.accepted, b.accepted)};
}

void WitnessedVotes::resume(BytesView record) {
  ByteReader in(record);
  in.require(in.byte() == witnessed_votes_format);
  const auto ballot = [&] { return wire::Ballot{in.varint(), {in.fixed64()}}; };
  while (!in.finished() && !in.failed()) {
    const NodeId peer{in.fixed64()};
    votes_[peer] = {Epoch{in.varint()}, ballot(), ballot()};
  }
  if (in.failed()) votes_.clear();
}

void WitnessedVotes::add(NodeId peer, const wire::WitnessedVote& vote) {
  const wire::WitnessedVote last = latest(last_of(peer), vote);
  unsaved_ |= std::exchange(votes_[peer], last) != last;
}

wire::WitnessedVote WitnessedVotes::last_of(NodeId peer) const {
  const auto found = votes_.find(peer);
  return found == votes_.end() ? wire::WitnessedVote{} : found->second;
}

void WitnessedVotes::save(const ring::Ring& ring, port::Outbox& out) {
  if (!std::exchange(unsaved_, false)) return;
  ByteWriter record(1 + 6 * varint_bytes_max * votes_.size());
  record.byte(witnessed_votes_format);
  for (const auto& [peer, vote] : votes_) {
    if (ring.find(peer) == nullptr) continue;
    record.fixed64(peer.value);
    record.varint(vote.epoch.value);
    for (const wire::Ballot& ballot : {vote.promised, vote.accepted}) {
      record.varint(ballot.round);
      record.fixed64(ballot.node.value);
    }
  }
  saving_ = tickets_.next();
  out.store(saving_, storage::SaveRecord{record_name, std::move(record).take()});
}

}  // namespace starling::topology
