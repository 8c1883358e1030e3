#include "sim/workloads/lost_votes.hpp"

#include <algorithm>

#include "sim/monitors/availability.hpp"

namespace starling::sim {

namespace {

/// Returns whether another fault may cut off or restart the nodes that would expose a rollback or a copy.
bool may_go_unnoticed(const Fault& copy, const std::map<std::size_t, Fault>& faults) {
  return std::ranges::any_of(faults, [&](const auto& entry) {
    using enum FaultKind;
    const Fault& other = entry.second;
    const bool is_harmless = other.kind == duplication || other.kind == reordering || other.kind == drift ||
                             other.kind == loss || other.kind == corruption || other.kind == abort_change ||
                             (other.kind >= site_cut && other.kind != site_loss && other.kind != full_site);
    return &other != &copy && !is_harmless && other.begins <= copy.ends + Grace::suspected &&
           other.ends + Grace::settled >= copy.begins;
  });
}

}  // namespace

void LostVotes::on_copy(const Fault& copy, const std::map<std::size_t, Fault>& faults, const AtomicWorkload& atomics) {
  const ring::Ring* ring = moves_.ring_of(forgetful_);
  if (ring == nullptr || !may_go_unnoticed(copy, faults)) return;
  const Instant lost = copy.kind == FaultKind::clone ? copy.begins : copy.ends;
  since_ = std::min(since_, lost);
  for (std::size_t key = 0; key < AtomicWorkload::keys; ++key) {
    if (!ring->owns(world_.host(forgetful_).id(), ring->partition_of(atomics.token_of(key)))) continue;
    Instant& since = atomic_keys_.try_emplace(key, unbounded).first->second;
    since = std::min(since, lost);
  }
}

void LostVotes::on_second_ring(HostIndex saver) {
  if (split_) return;
  split_ = world_.now();
  split_unwitnessed_ = since_ != unbounded;
  const Instant since = world_.now() - Grace::settled;
  const ring::Ring* before = moves_.ring_of(saver);
  for (HostIndex host = 0; before != nullptr && host < world_.hosts(); ++host)
    if (const ring::Ring* ring = moves_.ring_of(host); host != forgetful_ && ring != nullptr &&
                                                       ring->epoch() > before->epoch() &&
                                                       conditions_.is(host, Conditions::Machine::serving, since) &&
                                                       conditions_.are(host, forgetful_, Conditions::Way::open, since))
      split_unwitnessed_ = false;
}

std::optional<Instant> LostVotes::excused_split() const {
  std::size_t reporters = 0;
  for (HostIndex host = 0; host < world_.hosts(); ++host)
    reporters += world_.host(host).noticed(port::NoticeKind::rings_conflict) > 0 ? 1 : 0;
  return split_unwitnessed_ && reporters >= 2 ? split_ : std::nullopt;
}

}  // namespace starling::sim
