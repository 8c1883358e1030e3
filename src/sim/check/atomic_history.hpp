#pragma once

#include <cstdint>
#include <optional>
#include <vector>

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
  std::vector<Attempt> attempts{};  ///< never empty; only the last can be done
  AtomicAnswer answer{};            ///< valid if done

  Instant began() const { return attempts.front().began; }
  Instant ended() const { return attempts.back().ended; }
  Outcome outcome() const { return outcome_of(attempts); }
};

/// Operations on any number of keys, in any order. An OpId is an index, and every key starts absent.
using AtomicHistory = std::vector<AtomicOp>;

/// What the faults of a run leave of the guarantees for atomic keys.
struct AtomicTolerance {
  static constexpr Duration unbounded = Duration::max() / 4;

  Duration early{};                 ///< a TTL may end this much too soon
  Duration late{};                  ///< or this much too late
  Instant judged_until{unbounded};  ///< later answers count as in doubt
};

}  // namespace starling::sim
