#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "starling/atomic.hpp"

namespace starling::api {

struct WatchOptions {
  std::string bucket{};                    ///< empty: the default bucket
  std::optional<std::uint64_t> version{};  ///< the version that the caller knows; unset: begin with the present state
  std::stop_token stop{};                  ///< ends the watch
};

/// The successive states of an atomic key, including its absence. States between two steps are skipped.
///
///     for (const auto& state : Watch(*client, "config", {.stop = stop}))
///       if (state) apply(state->value);
///
/// It waits through outages of any length. Use it from one thread at a time. The client must outlive it.
class Watch {
 public:
  Watch(Client& client, std::string key, WatchOptions options = {})
      : keys_(client), key_(std::move(key)), options_(std::move(options)) {}

  /// Waits for the next state. Fails with `timed_out` once stopped, or with an error that no retry cures.
  Result<AtomicValue> next();

  /// Yields the results of next(). It ends when the watch is stopped, or after it has yielded an error.
  class Iterator {
   public:
    using value_type = Result<AtomicValue>;
    using difference_type = std::ptrdiff_t;

    explicit Iterator(Watch& watch) : watch_(&watch) { ++*this; }
    const value_type& operator*() const { return state_; }
    Iterator& operator++();
    void operator++(int) { ++*this; }
    bool operator==(std::default_sentinel_t) const { return ended_; }

   private:
    Watch* watch_;
    value_type state_{AtomicValue{}};
    bool ended_{};
  };
  Iterator begin() { return Iterator(*this); }
  static std::default_sentinel_t end() { return {}; }

 private:
  AtomicKeys keys_;
  std::string key_;
  WatchOptions options_;
};

}  // namespace starling::api
