#pragma once

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/hash.hpp"
#include "base/ids.hpp"
#include "causal/version_vector.hpp"
#include "causal/write_ids.hpp"

namespace starling::causal {

class Baselines;

inline constexpr std::size_t context_bytes_max = 64 * 1024;

/// What a client carries from a read to its next write: the version vector it has seen, bound to
/// one key and signed with the cluster's secret, so that nobody can make our clocks jump.
/// Clients treat it as opaque. `key` is the key's place in the hash space. Even for the
/// empty vector it is never empty: who has read that there was nothing must not be taken for one
/// who has not read, or a delete that found nothing would erase what came since.
///
/// `ids` are those of the values that were read. Releases before 0.7.0 refuse a context that has any.
Bytes seal_context(const Secret& secret, Token key, const VersionVector& seen, const WriteIds& ids = {});
/// Returns the contexts of several keys with one version vector, end to end, and all of one length. `requests` is
/// empty, or has the request id of each key's only value.
Bytes seal_contexts(const Secret& secret, std::span<const Token> keys, const VersionVector& seen,
                    std::span<const std::uint64_t> requests = {});

/// `bad_context` for one of another key, of another cluster, forged, cut short or too long (64 KiB).
/// An empty token is the empty context: "I have seen nothing". `not_ready` if it names a baseline that is missing.
Result<VersionVector> open_context(const Secret& secret, Token key, BytesView token,
                                   const Baselines* baselines = nullptr);
/// Returns the ids of a token that open_context() has accepted.
WriteIds ids_in_context(BytesView token);

}  // namespace starling::causal
