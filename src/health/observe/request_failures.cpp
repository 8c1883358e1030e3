#include "health/observe/request_failures.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>
#include <variant>

#include "port/own_request.hpp"

namespace starling::health {

namespace {

constexpr Duration remembered = 10s;

struct FailureKind {
  ErrorCode code;
  std::string_view advice;
};
/// Other errors are the client's fault or are reported separately.
constexpr std::array troubles{
    FailureKind{ErrorCode::unavailable,
                "start the nodes that are missing, or repair the network; until then, a lower r or w may succeed"},
    FailureKind{ErrorCode::timed_out,
                "some node answers slowly or not at all: look for one whose disk or processor is busy, or that hangs"},
    FailureKind{
        ErrorCode::in_doubt,
        "some replicas may have these writes: clients can repeat them. Look for a node that answers slowly or not at "
        "all"},
    FailureKind{ErrorCode::overloaded, "the nodes are overloaded: send fewer requests at a time, or add nodes"},
    FailureKind{ErrorCode::disk_full, "run 'kvcli status' on each node to find the one whose disk is full"}};

}  // namespace

void RequestFailures::record(const port::AnswerClient& answer, Instant now) {
  if (others_.erase(answer.token) > 0 || port::is_own_request(answer.token)) return;
  const auto* failure = std::get_if<port::Failure>(&answer.reply);
  if (failure == nullptr || !std::ranges::contains(troubles, failure->error.code, &FailureKind::code)) return;
  std::erase_if(failures_, [&](const Failures& old) { return now - old.last > remembered; });
  const Duration second = std::chrono::floor<std::chrono::seconds>(now.since_start);
  auto same = std::ranges::find_if(
      failures_, [&](const Failures& one) { return one.code == failure->error.code && one.second == second; });
  if (same == failures_.end()) same = failures_.insert(same, {.code = failure->error.code, .second = second});
  ++same->count;
  same->last = now;
  same->message = failure->error.message;
}

std::vector<port::Problem> RequestFailures::problems(Instant now) const {
  std::vector<port::Problem> found;
  for (const FailureKind& trouble : troubles) {
    std::uint64_t count = 0;
    const std::string* message = nullptr;
    for (const Failures& one : failures_) {
      if (one.code != trouble.code || now - one.last > remembered) continue;
      count += one.count;
      message = &one.message;
    }
    if (message == nullptr) continue;
    found.push_back(
        {fmt::format("{} {} failed at this node in the last {} s: {} ({})", count, count == 1 ? "request" : "requests",
                     std::chrono::duration_cast<std::chrono::seconds>(remembered).count(), *message,
                     name_of(trouble.code)),
         std::string(trouble.advice)});
  }
  return found;
}

}  // namespace starling::health
