#include "health/observe/request_failures.hpp"

#include <doctest/doctest.h>

#include "port/own_request.hpp"

using namespace starling;
using namespace starling::health;

namespace {

port::AnswerClient failure(ErrorCode code, std::string message = "too few replicas answered in time",
                           std::uint64_t client = 1) {
  return {port::ClientToken{client}, port::Failure{.error = {code, std::move(message)}, .acked = {}}};
}

constexpr Instant noon{100s};

}  // namespace

TEST_CASE("what requests have met is told with its reason and what to do, until it is some seconds past") {
  RequestFailures troubles;
  CHECK(troubles.problems(noon).empty());
  for (int i = 0; i < 30; ++i) troubles.record(failure(ErrorCode::timed_out), noon + i * 100ms);
  troubles.record(failure(ErrorCode::unavailable, "2 of 3 replicas must answer, and 1 is reachable"), noon);

  const auto found = troubles.problems(noon + 3s);
  REQUIRE(found.size() == 2);
  CHECK(found[0].what.find("1 request failed") == 0);
  CHECK(found[0].what.find("1 is reachable") != std::string::npos);
  CHECK(found[1].what.find("30 requests failed") == 0);
  CHECK(found[1].what.find("too few replicas answered in time") != std::string::npos);
  CHECK_FALSE(found[1].advice.empty());
  CHECK(troubles.problems(noon + 15s).empty());
}

TEST_CASE(
    "a client's own mistakes and answers are no trouble of requests, nor what the node asks itself, nor a change that "
    "cannot begin") {
  RequestFailures troubles;
  troubles.record(failure(ErrorCode::invalid), noon);
  troubles.record(failure(ErrorCode::bad_context), noon);
  troubles.record({port::ClientToken{2}, port::PutReply{}}, noon);
  troubles.record(failure(ErrorCode::unavailable, "a majority is missing", port::own_request_bit | 7), noon);
  troubles.exclude(port::ClientToken{3});
  troubles.record(failure(ErrorCode::unavailable, "a majority is missing", 3), noon);
  CHECK(troubles.problems(noon).empty());
  troubles.record(failure(ErrorCode::unavailable, "a majority is missing", 3), noon);
  CHECK(troubles.problems(noon).size() == 1);
}
