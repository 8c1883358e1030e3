#include "coordinator/retries.hpp"

#include <algorithm>

#include "base/request_name.hpp"
#include "causal/retry.hpp"
#include "causal/retry_record.hpp"
#include "causal/visibility.hpp"
#include "coordinator/hybrid_clock.hpp"

namespace starling::coordinator {
namespace {

/// Ages and timestamps are both rounded to milliseconds.
constexpr std::uint64_t rounding_ms = 2;
/// An absent key proves nothing to an older retry: owners of an older release may have reaped its tombstone.
constexpr std::uint64_t absence_trusted_ms = 60'000;

}  // namespace

bool can_record_retry(PartitionId partition, const View& view, NodeId self) {
  return std::ranges::any_of(view.ring.owners(partition), [&](NodeId node) {
    return node == self || (view.peers.reachable(node) && view.peers.supports(node, ring::Feature::retry_records));
  });
}

std::uint64_t single_use_id(const Write& write) {
  if (names_single_write(write.client_request)) return write.client_request;
  if (write.client_request == 0 || write.context.empty() || causal::reads_first(write.flags)) return 0;
  causal::Sibling sibling{
      .tombstone = write.tombstone, .flags = write.flags, .request = write.client_request, .value = write.value};
  causal::bind_request(sibling, write.context);
  return sibling.request;
}

namespace {

/// Returns whether, for each actor in the key's context, some witness has received all of its recent writes.
bool have_received_together(std::span<const Witness> witnesses, const causal::Object& current, std::uint64_t age_ms) {
  return std::ranges::all_of(current.context.entries(), [&](causal::Dot highest) {
    const auto is_recent_gap = [&](const auto& gap) { return gap.actor == highest.actor && gap.age_ms <= age_ms; };
    return std::ranges::any_of(witnesses, [&](const Witness& witness) {
      const storage::WriteMemory& memory = witness.memory;
      const bool names_gaps = memory.received_ms > age_ms || !memory.unreceived.empty();
      return memory.remembered_ms > age_ms && names_gaps && witness.context.covers(highest) &&
             std::ranges::none_of(memory.unreceived, is_recent_gap);
    });
  });
}

}  // namespace

bool would_remember(std::span<const Witness> witnesses, std::uint32_t needed, const causal::Object& current,
                    std::uint64_t age_ms) {
  std::uint32_t remembering = 0;
  std::optional<causal::VersionVector> received;
  for (const auto& [memory, context] : witnesses) {
    const bool is_older_release = !memory.remembered_ms;
    if (is_older_release || memory.remembered_ms > age_ms) ++remembering;
    if (is_older_release || memory.received_ms > age_ms) (received ? *received : received.emplace()).join(context);
  }
  const auto is_received = [&](const causal::Sibling& sibling) {
    return causal::is_retry_record(sibling) || received->covers(sibling.dot);
  };
  return remembering >= needed && ((received && std::ranges::all_of(current.siblings, is_received)) ||
                                   have_received_together(witnesses, current, age_ms));
}

bool is_unchanged(const causal::Object& current, const Write& write, std::uint64_t age_ms,
                  const causal::VersionVector& seen, std::uint64_t reaped_ms) {
  const std::uint64_t now_ms = HybridClock::unix_ms(write.hlc);
  const auto is_recent = [&](std::uint64_t unix_ms) { return unix_ms + age_ms > now_ms + rounding_ms; };
  const bool by_wrong_clock = reaped_ms > now_ms + absence_trusted_ms;
  const bool trusts_absence =
      age_ms <= absence_trusted_ms && (reaped_ms == 0 || by_wrong_clock || !is_recent(reaped_ms));
  if (causal::count_retry_records(current) == current.siblings.size()) return trusts_absence;
  // A blind put replaces nothing. So the old siblings are also there if it was applied, and then removed alone.
  const bool is_blind_put = write.context.empty() && !write.tombstone && !causal::reads_first(write.flags);
  if (is_blind_put && !trusts_absence) return false;
  // A replacement leaves a sibling that the client cannot have read. Without a context, only its time can show that.
  return std::ranges::all_of(current.siblings, [&](const causal::Sibling& sibling) {
    if (causal::is_retry_record(sibling)) return true;
    return write.context.empty() ? !is_recent(HybridClock::unix_ms(sibling.hlc)) : seen.covers(sibling.dot);
  });
}

}  // namespace starling::coordinator
