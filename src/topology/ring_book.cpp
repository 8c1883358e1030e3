#include "topology/ring_book.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/node_files.hpp"
#include "ring/lineage.hpp"
#include "topology/cluster_record.hpp"

namespace starling::topology {

namespace {

/// Returns the hash of the ring, which is `own`, or of its ancestor in this epoch. Returns nothing if it names none.
std::optional<std::uint64_t> hash_at(const ring::Ring& ring, std::uint64_t own, Epoch epoch) {
  const std::uint64_t age = ring.epoch().value - epoch.value;
  if (epoch > ring.epoch() || age > ring.ancestors().size()) return std::nullopt;
  return age == 0 ? own : ring.ancestors()[age - 1];
}

}  // namespace

void RingBook::open(ring::Ring ring) {
  hash_ = hash_of(ring);
  ring_ = std::move(ring);
}

void RingBook::compare(NodeId node, Epoch epoch, std::uint64_t hash, port::Outbox& out) {
  const auto ours = hash_at(*ring_, hash_, epoch);
  if (ours == hash) conflicts_.erase(node);
  if (!ours || ours == hash || !conflicts_.insert(node).second) return;
  out.notice(port::NoticeKind::rings_conflict, port::Severity::error, node,
             fmt::format("has another ring of epoch {} than this node, which therefore stops changing the ring: see "
                         "'kvcli status'",
                         epoch.value));
}

void RingBook::on_epoch_seen(NodeId node, Epoch epoch, Instant now, port::Outbox& out) {
  highest_seen_ = std::max(highest_seen_, epoch);
  fetch(node, epoch, now, out);
}

void RingBook::fetch(NodeId node, Epoch epoch, Instant now, port::Outbox& out) {
  if (!ring_ || epoch <= ring_->epoch()) return;
  if (epoch <= asked_for_ && now < asked_at_ + retry) return;
  asked_for_ = epoch;
  asked_at_ = now;
  out.send(node, wire::RingFetch{});
}

void RingBook::on_message(NodeId from, const wire::RingFetch&, port::Outbox& out) const {
  if (ring_) out.send(from, wire::RingIs{encode(*ring_)});
}

std::optional<ring::Ring> RingBook::examine(NodeId from, BytesView bytes, port::Outbox& out) {
  auto ring = ring::decode_ring(bytes);
  if (!ring) {
    out.notice(port::NoticeKind::message_malformed, port::Severity::warning, from,
               "invalid ring: " + ring.error().message);
    return std::nullopt;
  }
  if (ring_ && ring->cluster() == ring_->cluster() && !ring::descends(*ring, *ring_) && !ring::descends(*ring_, *ring))
    be_estranged(from, out);
  else
    estranged_.erase(from);
  if (ring_ && ring->cluster() == ring_->cluster() && std::ranges::equal(ring->lineages(), ring_->lineages())) {
    const Epoch common = std::min(ring->epoch(), epoch());
    if (const auto theirs = hash_at(*ring, hash64(bytes), common)) compare(from, common, *theirs, out);
    if (conflicts_.contains(from)) return std::nullopt;
  }
  if (ring_ && ring->cluster() == ring_->cluster()) highest_seen_ = std::max(highest_seen_, ring->epoch());
  return is_news(*ring) ? std::optional(*std::move(ring)) : std::nullopt;
}

/// It may have the lower epoch, and not have heard of us yet.
void RingBook::be_estranged(NodeId from, port::Outbox& out) {
  if (!estranged_.insert(from).second) return;
  out.send(from, wire::RingIs{encode(*ring_)});
  out.notice(port::NoticeKind::lineage_refused, port::Severity::error, from,
             with_node_files("uses a ring from a separate forced removal. The two clusters cannot merge: delete the "
                             "files of the nodes on one side, and let them join the other"));
}

bool RingBook::is_news(const ring::Ring& ring) const {
  return ring_ && !saving_ && ring.cluster() == ring_->cluster() && ring.epoch() > epoch() &&
         ring::descends(ring, *ring_);
}

void RingBook::take(ring::Ring ring, port::Outbox& out) {
  out.store(save_ticket, storage::SaveRecord{ring_record_name, encode(ring)});
  saving_ = std::move(ring);
}

std::optional<ring::Ring> RingBook::on_stored(const Result<storage::Answer>& answer, port::Outbox& out) {
  auto saved = std::exchange(saving_, std::nullopt);
  if (!saved || !answer) return std::nullopt;  // what could not be saved is fetched again
  auto before = std::exchange(ring_, std::move(saved));
  hash_ = hash_of(*ring_);
  if (before && before->lineages().size() < ring_->lineages().size()) conflicts_.clear();
  out.notice(port::NoticeKind::ring_adopted, port::Severity::info, {},
             fmt::format("uses the ring of epoch {} now", ring_->epoch().value));
  return before;
}

}  // namespace starling::topology
