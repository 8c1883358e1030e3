#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "sim/check/atomic_history.hpp"

/// The sequential specification of an atomic key. It shares no code with the product.
namespace starling::sim::model {

inline constexpr Instant never{Duration::max()};

/// A counter's number, or the index of a text. All texts that no operation reads or compares share index 0.
struct Value {
  bool counter{};
  std::int64_t number{};

  friend auto operator<=>(const Value&, const Value&) = default;
};

/// The interval in which a value expires.
struct Lifetime {
  Instant earliest = never;
  Instant latest = never;

  friend auto operator<=>(const Lifetime&, const Lifetime&) = default;
};

struct State {
  std::optional<Value> value{};
  std::uint64_t version{};  ///< the highest that the key is known to have had
  bool version_current{};   ///< otherwise the key is absent, or has some higher version
  Lifetime lifetime{};

  State removed() const { return {.version = version}; }
  friend bool operator==(const State&, const State&) = default;
};

/// A request and its answer. Operations with equal transitions differ only in their times.
struct Transition {
  AtomicOp::Kind kind{};
  Value operand{};
  std::optional<std::uint64_t> if_version{};
  std::optional<Value> if_value{};
  bool if_present{};
  Lifetime lifetime{};
  bool keep_ttl{};

  bool applied{};
  std::optional<bool> found{};
  std::optional<Value> value{};
  std::optional<std::uint64_t> version{};
  std::optional<bool> expires{};

  friend auto operator<=>(const Transition&, const Transition&) = default;
};

struct Step {
  OpId id{};
  Instant began{};
  Instant ended{};
  Transition transition{};
  Duration clock_lag{};  ///< by how much its node may underestimate the time

  /// A write in doubt applies at any time after it began, or never. Its TTL is judged if its value was shown.
  bool in_doubt() const { return ended == never; }
  friend bool operator==(const Step&, const Step&) = default;
};

/// Returns the steps for the operations of one key, ordered by their start. Omits refusals and unanswered reads.
std::vector<Step> steps_of(const AtomicHistory& history, std::span<const OpId> ids, const AtomicTolerance& tolerance,
                           Exemptions allowed);

/// Returns the state after the step, or nothing if its answer is impossible in this state.
std::optional<State> after(State state, const Step& step);

}  // namespace starling::sim::model
