#pragma once

#include "sites/replicas/write_signal.hpp"
#include "sites/runner/runner.hpp"

namespace starling::sites {

/// Answers the read of the site `sink`. Each partition is read at one complete replica, if possible at this node.
/// A page that comes from a walk is compared with a majority. The partitions must exist, and none may be named twice.
void read_for_site(Runner& runner, WriteSignal& writes, ClusterId sink, wire::SiteRead request,
                   Callback<wire::SiteReadReply> then);

/// Shortens the page's `seen` by the actors that have the same dots in its read's `since`. A page often has only one
/// row. A `seen` that has a baseline is short already, and stays as it is.
void omit_known_actors(wire::PartitionPage& page, const causal::Seen& since);
/// Undoes omit_known_actors().
void restore_known_actors(wire::PartitionPage& page, const causal::Seen& since);

}  // namespace starling::sites
