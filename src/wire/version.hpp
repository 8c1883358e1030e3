#pragma once

#include <cstdint>

namespace starling::wire {

/// A version of the peer protocol. Each node speaks a range of them and says so in its hello; two nodes talk in the
/// highest that both know. wire/fields.hpp says what exists since which version, and ring/features.hpp which
/// release speaks it and which features it enables.
///
/// 2: gossip says what each member runs; an object that is too large for a message goes in parts (causal/parts.hpp);
/// nodes tell each other whom they do not reach.
/// 3: nodes compare their commit latencies; request ids are bound to their writes (causal/retry.hpp).
/// Nodes report their resource usage.
/// 4: rings carry a policy once the upgrade is finished (ring/policy.hpp); nodes report their security mode.
/// Nodes compare their clocks, and writes can expire or overwrite.
/// 5: retries leave records (causal/retry_record.hpp), and replicas say how long they remember replaced writes.
/// Once that upgrade is finished, rings name incarnations, registers hold all receipts, and atomic keys can be watched.
/// 6: a node that joins only on an operator's word may still ask for the place of its lost disk.
/// Replicas say by actor which writes they have not received. Nodes acknowledge each other's flow marks.
/// Watches subscribe to ranges, and replicas say how far they have reaped. Once that upgrade is finished, items can be
/// atomic. Gossip has the HTTP addresses. Clusters can be linked (site_codec.hpp).
/// 7: a ring can come with the hashes of all earlier ones. Once that upgrade is finished, siblings hold the ids of the
/// writes that they replace. Reports on links tell of a silent source, its clocks, and discarded writes. Nodes
/// exchange baselines once that upgrade is finished, and clocks may then name one.
using Version = std::uint32_t;
inline constexpr Version oldest_version = 1;
inline constexpr Version newest_version = 7;

/// The version used for messages stored on disk. Every supported release reads it, which allows downgrades.
inline constexpr Version kept_version = 1;

}  // namespace starling::wire
