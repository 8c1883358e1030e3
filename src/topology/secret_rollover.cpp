#include "topology/secret_rollover.hpp"

#include <algorithm>
#include <utility>

#include "ring/change.hpp"

namespace starling::topology {

namespace {

/// The delay per reachable member with a lower id, so that members seldom compete.
constexpr Duration rollover_stagger = 2s;

}  // namespace

void SecretRollover::poll(const port::View& view, const EpochWatch& epochs, Register& votes, port::Outbox& out) {
  using enum ring::SecretStage;
  const ring::Ring& ring = view.ring;
  const ring::SecretStage stage = ring.policy().secret_stage;
  if (!ring.policy().secret || stage == exclusive || ring.find(self_) == nullptr) return;
  if (!progress_ || progress_->stage != stage) progress_ = {stage, ring.epoch(), std::nullopt};
  // Neighbouring stages accept each other's contexts, so no reachable member may fall two stages behind.
  if (!epochs.confirmed_by_reachable(progress_->epoch, view)) return epochs.ask(progress_->epoch, view, out);
  if (!progress_->confirmed_at) progress_->confirmed_at = view.now;

  const auto is_before_us = [&](NodeId node) { return node < self_ && view.peers.reachable(node); };
  Duration wait = std::ranges::count_if(ring.voters(), is_before_us) * rollover_stagger;
  // Clients still hold contexts with the old signature, and an absent member may lack the new secret.
  if (stage == signing || !epochs.unaware(progress_->epoch, ring).empty()) wait += grace_;
  if (view.now < *progress_->confirmed_at + wait || votes.proposing()) return;
  // Members may propose this at the same time. Each extends the ring that it has read, so no stage is skipped.
  ring::Policy policy = ring.policy();
  policy.secret_stage = stage == announced ? signing : exclusive;
  votes.propose(ring::with_policy(ring, std::move(policy)), view.now, out);
}

}  // namespace starling::topology
