#pragma once

#include "causal/context_token.hpp"
#include "ring/policy.hpp"

/// Chooses between the founders' secret and the policy's, which replaces it in stages.
namespace starling::coordinator {

inline const Secret& signing_secret(const Secret& founders, const ring::Policy& policy) {
  return policy.secret && policy.secret_stage != ring::SecretStage::announced ? *policy.secret : founders;
}

/// Opens a context that is signed with any secret that the policy accepts.
inline Result<causal::VersionVector> open_context(const Secret& founders, const ring::Policy& policy, Token key,
                                                  BytesView context, const causal::Baselines* baselines = nullptr) {
  auto seen = causal::open_context(signing_secret(founders, policy), key, context, baselines);
  const bool is_authentic = seen || seen.error().code == ErrorCode::not_ready;
  if (is_authentic || !policy.secret || policy.secret_stage == ring::SecretStage::exclusive) return seen;
  const bool announced = policy.secret_stage == ring::SecretStage::announced;
  return causal::open_context(announced ? *policy.secret : founders, key, context, baselines);
}

}  // namespace starling::coordinator
