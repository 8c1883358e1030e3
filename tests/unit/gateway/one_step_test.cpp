#include <doctest/doctest.h>

#include <algorithm>
#include <set>

#include "gateway/operation/names.hpp"
#include "samples.hpp"

using namespace starling;
using namespace starling::gateway;

namespace {

/// Returns the requests of the one-step methods: over each protocol, and with each option set to values of all types.
std::vector<Sample> one_step_samples(const SampleStore& store) {
  std::vector<Sample> samples = store.samples();
  std::erase_if(samples, [](const Sample& sample) { return !sample.method->one_step; });
  for (const Method& method : protocol::methods)
    for (const Option* option : method.options)
      for (const Packed& value : {Packed{"\x02"}, Packed{"\xc3"}, bin("redis0"), array(1)})
        if (method.one_step)
          samples.push_back({&method, Caller::Via::msgpack, store.rpc_request(method, map(option->name, value))});
  return samples;
}

/// Records the core requests of a store, each with the budget at its time.
struct RecordingStore : SampleStore {
  RecordingStore() {
    secure();
    trouble = [this](const port::ClientRequest& request) {
      log += fmt::format("{} {} {} {}\n", request.index(), gateway.budget.used, gateway.budget.reads,
                         gateway.budget.read_estimate);
      std::visit([this](const auto& one) { record(one); }, request);
      return failure;
    };
  }

  void record(const auto& request) {
    if constexpr (requires { request.key.bytes; }) log += request.key.bytes;
    if constexpr (requires { request.r; }) log += level_name(request.r);
    if constexpr (requires { request.w; }) log += level_name(request.w);
    if constexpr (requires { request.timeout->count(); }) log += std::to_string(request.timeout.value_or(0s).count());
  }

  Bytes log;
  std::optional<Error> failure;
};

}  // namespace

TEST_CASE("a single step asks, charges and answers as a task does") {
  RecordingStore single;
  RecordingStore task;
  task.gateway.ignores_one_step = true;
  std::string token = "stl_write_all";
  bool must_reach_core = false;
  SUBCASE("served") { must_reach_core = true; }
  SUBCASE("denied") { token = "stl_reader"; }
  SUBCASE("failed") { single.failure = task.failure = Error{ErrorCode::in_doubt, "injected"}; }
  SUBCASE("without memory") { single.gateway.budget = task.gateway.budget = {.limit = 3, .guaranteed = 3}; }
  std::set<const Method*> reached_core;
  for (const Sample& sample : one_step_samples(single)) {
    CAPTURE(sample.bytes);
    const Bytes bytes = with_token(sample.via, sample.bytes, token);
    CHECK(single.exchange(sample.via, bytes) == task.exchange(sample.via, bytes));
    if (!single.log.empty()) reached_core.insert(sample.method);
    CHECK(std::exchange(single.log, {}) == std::exchange(task.log, {}));
    CHECK(single.gateway.budget.used + single.gateway.budget.reads == 0);
  }
  if (must_reach_core) CHECK(std::ssize(reached_core) == std::ranges::count_if(protocol::methods, &Method::one_step));
}

TEST_CASE("a request that arrives whole is answered like one that is scanned in pieces") {
  SampleStore whole;
  SampleStore pieces;
  const auto compare = [&](const Bytes& bytes, std::size_t piece_bytes) {
    CAPTURE(bytes);
    CHECK(whole.exchange(Caller::Via::msgpack, bytes) == pieces.exchange(Caller::Via::msgpack, bytes, piece_bytes));
  };
  for (const Sample& sample : one_step_samples(whole))
    if (sample.via == Caller::Via::msgpack) compare(sample.bytes, 1);
  const Packed deep{Bytes(9, '\x91') + '\x01'};
  for (const Packed& options : {nil(), array(), array(map(), 1), map("w", 1, "unknown", "ignored"), map("w", 1, "w", 1),
                                map("unknown", deep), map("unknown", Packed{"\xc1"})}) {
    const Bytes bytes = request(300, "kv.put", array("key", "value", options));
    for (std::size_t piece_bytes = 1; piece_bytes < bytes.size(); ++piece_bytes) compare(bytes + bytes, piece_bytes);
  }
}
