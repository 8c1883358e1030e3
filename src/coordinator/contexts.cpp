#include "coordinator/contexts.hpp"

#include <algorithm>

#include "base/planted.hpp"
#include "causal/attempts.hpp"
#include "coordinator/context_secrets.hpp"

namespace starling::coordinator {

Result<causal::VersionVector> open_context(Token key, BytesView context, const Step& step) {
  const ring::Ring& ring = step.view.ring;
  auto seen = open_context(step.founders_secret, ring.policy(), key, context, step.view.baselines);
  if (!seen && seen.error().code == ErrorCode::not_ready) {
    if (step.view.has_all_baselines) return fail(ErrorCode::bad_context, lost_baseline_message);
    return fail(ErrorCode::not_ready, missing_baseline_message);
  }
  const auto is_reachable = [&](const ring::Member& member) { return step.reachable(member.id); };
  if (seen || ring.policy().secret ||
      2 * std::ranges::count_if(ring.members(), is_reachable) > std::ssize(ring.members()))
    return seen;
  return fail(ErrorCode::unavailable, unknown_secret_message);
}

bool names_replaced(const Step& step) {
  return step.view.ring.policy().allows(ring::Feature::replaced_ids) && !planted(Bug::replaced_write_not_named);
}

Bytes seal_context(Token key, const causal::Object& read, const Step& step) {
  const causal::WriteIds ids = names_replaced(step) ? causal::value_ids(read) : causal::WriteIds();
  return causal::seal_context(step.signing_secret(), key, read.context, ids);
}

}  // namespace starling::coordinator
