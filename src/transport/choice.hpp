#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

namespace starling::transport {

/// Tie-breaking between two connections of one node pair. Both ends must reach the same result independently.

/// The properties of a connection that decide a tie.
struct Candidate {
  Generation generation;  ///< of the node at the other end
  NodeId dialler;
};

/// Returns whether each end has dialled one of the two, before it knew of the other.
bool are_simultaneous(const Candidate& fresh, const Candidate& present, Duration up_for);

/// Returns whether `fresh` replaces `present`. A later generation wins. Of simultaneous connections, the one dialled by
/// the smaller id wins; otherwise the newer one, since the peer must have lost the old one.
bool replaces(const Candidate& fresh, const Candidate& present, Duration up_for);

/// Returns whether to reject the peer's connection because our pending dial will win.
bool prefers_own_dial(NodeId ours, NodeId theirs, Duration dialling_for);

}  // namespace starling::transport
