#include "topology/ring_book.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/node_files.hpp"
#include "base/planted.hpp"
#include "ring/lineage.hpp"
#include "storage/transient_records.hpp"
#include "topology/cluster_record.hpp"

namespace starling::topology {

void RingBook::open(ring::Ring ring, BytesView saved_chain) {
  hash_ = hash_of(ring);
  chain_ = RingChain(ring, hash_);
  chain_.extend(RingChain::decode(saved_chain));
  ring_ = std::move(ring);
}

void RingBook::compare(NodeId node, Epoch epoch, std::uint64_t hash, port::Outbox& out) {
  const auto ours = chain_.at(epoch);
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
  // Another node is asked sooner: one whose connection is stuck may keep telling of the epoch by gossip.
  if (epoch <= asked_for_ && now < asked_at_ + (node == asked_ ? retry : retry / 2)) return;
  asked_ = node;
  asked_for_ = epoch;
  asked_at_ = now;
  out.send(node, wire::RingFetch{});
}

void RingBook::on_message(NodeId from, const wire::RingFetch& fetch, port::Outbox& out) const {
  if (!ring_) return;
  const auto chain = fetch.with_chain ? chain_.older() : std::span<const std::uint64_t>();
  out.send(from, wire::RingIs{encode(*ring_), {chain.begin(), chain.end()}, fetch.with_chain, true});
}

std::optional<ring::Ring> RingBook::examine(NodeId from, const wire::RingIs& message, port::Outbox& out) {
  auto ring = ring::decode_ring(message.ring);
  if (!ring) {
    out.notice(port::NoticeKind::message_malformed, port::Severity::warning, from,
               "invalid ring: " + ring.error().message);
    return std::nullopt;
  }
  if (ring_ && ring->cluster() == ring_->cluster() && !ring::descends(*ring, *ring_) && !ring::descends(*ring_, *ring))
    be_estranged(from, out);
  else
    estranged_.erase(from);
  if (ring_ && ring->cluster() == ring_->cluster() && std::ranges::equal(ring->lineages(), ring_->lineages()) &&
      !check_chain(from, *ring, message, out))
    return std::nullopt;
  if (ring_ && ring->cluster() == ring_->cluster()) highest_seen_ = std::max(highest_seen_, ring->epoch());
  return is_news(*ring) ? std::optional(*std::move(ring)) : std::nullopt;
}

bool RingBook::check_chain(NodeId from, const ring::Ring& ring, const wire::RingIs& message, port::Outbox& out) {
  RingChain theirs(ring, hash64(message.ring), message.chain);
  const Epoch common = std::min(ring.epoch(), epoch());
  const auto hash = theirs.at(common);
  if (hash) compare(from, common, *hash, out);
  if (conflicts_.contains(from)) return false;
  if (message.with_chain) {
    if (chain_.extend(theirs)) save_chain(out);
    fetched_ = std::move(theirs);
    return true;
  }
  if (!message.has_chain || !ring.policy().allows(ring::Feature::incarnations)) return true;
  const bool is_distant = !hash && !planted(Bug::distant_ring_adopted);
  // A node that has joined late knows only the ancestors that its first ring names. Others may need the rest from it.
  const bool is_incomplete = ring_->ancestors().size() == ring::ancestors_max && !chain_.at({1});
  if (is_distant || (is_incomplete && !std::exchange(asked_for_chain_, true)))
    out.send(from, wire::RingFetch{.with_chain = true});
  if (is_distant) highest_seen_ = std::max(highest_seen_, ring.epoch());
  return !is_distant;
}

void RingBook::save_chain(port::Outbox& out) const {
  out.store(chain_ticket, storage::SaveRecord{storage::ring_chain_record, chain_.encode()});
}

/// It may have the lower epoch, and not have heard of us yet.
void RingBook::be_estranged(NodeId from, port::Outbox& out) {
  if (!estranged_.insert(from).second) return;
  out.send(from, wire::RingIs::of(encode(*ring_)));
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
  const RingChain earlier = std::exchange(chain_, RingChain(*ring_, hash_));
  chain_.extend(std::exchange(fetched_, {}));
  chain_.extend(earlier);
  if (!chain_.older().empty()) save_chain(out);
  if (before && before->lineages().size() < ring_->lineages().size()) conflicts_.clear();
  out.notice(port::NoticeKind::ring_adopted, port::Severity::info, {},
             fmt::format("uses the ring of epoch {} now", ring_->epoch().value));
  return before;
}

}  // namespace starling::topology
