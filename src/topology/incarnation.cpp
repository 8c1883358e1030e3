#include "topology/incarnation.hpp"

#include <utility>

#include "base/byte_stream.hpp"
#include "base/planted.hpp"

namespace starling::topology {

namespace {

constexpr std::uint8_t incarnation_format = 1;

}  // namespace

void Incarnation::resume(BytesView record) {
  // A restart alone forgets no vote, so the incarnation continues. An empty record reads as 0.
  ByteReader in(record);
  in.require(in.byte() == incarnation_format);
  value_ = planted(Bug::incarnation_not_saved) ? 0 : in.fixed64();
}

void Incarnation::renew(Random& random, port::Outbox& out) {
  // The node stops voting at once, without waiting for the save: no ring names the new value.
  value_ = planted(Bug::incarnation_counted) ? value_ + 1 : random.nonzero();
  save(out);
}

void Incarnation::reset(port::Outbox& out) {
  if (std::exchange(value_, 0) != 0) save(out);
}

void Incarnation::poll(port::Outbox& out) {
  if (unsaved_) save(out);
}

void Incarnation::save(port::Outbox& out) {
  ByteWriter record(1 + sizeof value_);
  record.byte(incarnation_format);
  record.fixed64(value_);
  unsaved_ = false;
  // Only the latest save counts, because it replaces the record of any earlier one.
  saving_ = tickets_.next();
  out.store(saving_, storage::SaveRecord{record_name, std::move(record).take()});
}

bool Incarnation::is_named_in(const ring::Ring& ring) const {
  const ring::Member* member = ring.find(self_);
  return member != nullptr && member->incarnation == value_;
}

bool Incarnation::is_admitted_in(const ring::Ring& ring) const {
  const bool needs_admission =
      ring.policy().allows(ring::Feature::incarnations) && ring.find(self_) != nullptr && ring.members().size() > 1;
  return !needs_admission || is_named_in(ring) || planted(Bug::voted_as_former_self);
}

std::vector<NodeId> Incarnation::electorate(const ring::Ring& ring) const {
  std::vector<NodeId> voters = ring.voters();
  // This node may have helped to choose a ring and forgotten it. With its own vote, a majority could miss that ring.
  if (!is_admitted_in(ring) && voters.size() > 1 && !planted(Bug::admitted_by_own_vote)) std::erase(voters, self_);
  return voters;
}

}  // namespace starling::topology
