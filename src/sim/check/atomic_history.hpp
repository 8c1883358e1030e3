#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "sim/check/clocks.hpp"
#include "sim/check/history.hpp"

namespace starling::sim {

/// An answer about an atomic key. It describes the state directly after the operation, as far as the client was told.
struct AtomicAnswer {
  bool applied{};
  std::optional<bool> found{};
  std::optional<Bytes> value{};
  std::optional<std::uint64_t> version{};  ///< 0: absent
  std::optional<bool> expires{};
};

/// One operation on an atomic key. Its attempts share a request id, so together they take effect at most once.
struct AtomicOp {
  enum class Kind : std::uint8_t { get, put, remove, add };

  Kind kind{};
  std::size_t client{};
  std::size_t key{};
  Bytes value{};
  std::int64_t addend{};
  std::optional<std::uint64_t> if_version{};  ///< 0: if absent
  std::optional<Bytes> if_value{};
  bool if_present{};
  std::optional<Duration> ttl{};
  bool keep_ttl{};
  bool has_request_id = true;
  std::vector<Attempt> attempts{};                 ///< never empty; only the last can be done
  AtomicAnswer answer{};                           ///< valid if done
  bool listed{};                                   ///< of a get: it is one key of a listing
  std::optional<std::uint64_t> watched_version{};  ///< of a get: it waits briefly for another
  SiteIndex site{};

  Instant began() const { return attempts.front().began; }
  Instant ended() const { return attempts.back().ended; }
  Outcome outcome() const { return outcome_of(attempts); }
};

/// Operations on any number of keys, in any order. An OpId is an index, and every key starts absent.
using AtomicHistory = std::vector<AtomicOp>;

/// What the faults of a run leave of the guarantees for atomic keys.
struct AtomicTolerance {
  Clocks clocks{};
  /// By key: when one of its replicas lost votes, and may have had no way to notice.
  std::map<std::size_t, Instant> rollbacks{};

  /// Returns the time after which the answers about a key count as in doubt.
  Instant judged_until(std::size_t key, Exemptions allowed) const {
    return allowed.has(Exemption::unnoticed_rollback) && rollbacks.contains(key) ? rollbacks.at(key) : unbounded;
  }
};

}  // namespace starling::sim
