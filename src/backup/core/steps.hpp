#pragma once

#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include "starling/result.hpp"

/// Combinators for asynchronous steps whose callbacks run one at a time.
namespace starling::backup {

using Completion = std::function<void(api::Result<void>)>;

/// Returns a callback that passes a value to `next`, or an error to `done`.
template <class Next>
auto on_success(Completion done, Next next) {
  return [done = std::move(done), next = std::move(next)](auto result) mutable -> void {
    if (!result) return done(std::move(result).error());
    next(*std::move(result));
  };
}

/// Returns a callback that drops the value and completes the step.
inline auto completes(const Completion& done) {
  return on_success(done, [done](const auto&) { done({}); });
}

/// Runs step 0 to count - 1, `width` at a time, and starts none after a failure. Calls `done` when all have ended.
void run_steps(std::size_t count, std::size_t width, std::function<void(std::size_t, const Completion&)> step,
               Completion done);

/// Runs member functions of `owner` one after the other, until one fails.
template <class Owner>
void run_in_order(Owner* owner, std::vector<void (Owner::*)(const Completion&)> steps, Completion done) {
  run_steps(
      steps.size(), 1, [owner, steps](std::size_t i, const Completion& next) { (owner->*steps[i])(next); },
      std::move(done));
}

}  // namespace starling::backup
