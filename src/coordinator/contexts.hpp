#pragma once

#include "base/error.hpp"
#include "causal/object.hpp"
#include "coordinator/step.hpp"

/// The contexts that clients get and send back.
namespace starling::coordinator {

inline constexpr const char* unknown_secret_message =
    "this node does not know the context, and reaches too few members to learn of a new secret";
inline constexpr const char* missing_baseline_message = "this node has yet to fetch a baseline from its peers";
inline constexpr const char* lost_baseline_message =
    "this context is from before a rollback of the cluster, or damage to its disks; read the key again";

/// Opens a client's context. A node in a minority cannot call it bad, because the others may have replaced the secret.
Result<causal::VersionVector> open_context(Token key, BytesView context, const Step& step);
/// Returns whether contexts and siblings may hold the ids of replaced writes.
bool names_replaced(const Step& step);
/// Returns the context with which a write replaces all that `read` holds.
Bytes seal_context(Token key, const causal::Object& read, const Step& step);

}  // namespace starling::coordinator
