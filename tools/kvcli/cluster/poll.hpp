#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "kvcli/output/output.hpp"

namespace starling::cli {

/// The decision to ask again.
struct PollAgain {
  std::chrono::milliseconds after{};
  std::string message;  ///< for standard error, unless it repeats the previous one
};

/// Calls `ask` until `judge` returns no PollAgain for its answer, and returns that answer.
auto poll_until(const auto& ask, const auto& judge) {
  for (std::string previous;;) {
    auto answer = ask();
    const std::optional<PollAgain> again = judge(answer);
    if (!again) return answer;
    if (std::exchange(previous, again->message) != again->message) say(again->message);
    std::this_thread::sleep_for(again->after);
  }
}

}  // namespace starling::cli
