#include "runtime/net/resolver.hpp"

#include <doctest/doctest.h>

#include <chrono>

#include "support/names.hpp"

using namespace starling;
using namespace starling::runtime;

namespace {

/// Stops the loop at the first resolved seeds.
class FirstSeeds final : public EventSink {
 public:
  explicit FirstSeeds(Loop& loop) : loop_(loop) {}
  void handle(port::Event&& event) override {
    seeds = std::get<port::SeedsResolved>(event).seeds;
    loop_.stop();
  }
  std::vector<Address> seeds;

 private:
  Loop& loop_;
};

}  // namespace

TEST_CASE("a name server that is silent delays neither the other seeds nor the end of the loop") {
  const auto begun = std::chrono::steady_clock::now();
  {
    Loop loop;
    FirstSeeds sink(loop);
    Log log(port::Severity::error, LogFormat::text, "a");
    Resolver resolver(loop, sink, log, {"db-1.silent:4702", "127.0.0.3:4702", "here.test:4702"});
    resolver.start();
    loop.run();
    const std::vector<Address> expected{*parse_address("127.0.0.3:4702"), *parse_address("127.0.0.1:4702"),
                                        *parse_address("127.0.0.2:4702")};
    CHECK(sink.seeds == expected);
  }
  CHECK(std::chrono::steady_clock::now() - begun < test::name_server_patience / 2);
}

TEST_CASE("seeds that are changed while the node runs take the place of the others") {
  Loop loop;
  FirstSeeds sink(loop);
  Log log(port::Severity::error, LogFormat::text, "a");
  Resolver resolver(loop, sink, log, {"127.0.0.3:4702"});
  resolver.start();
  resolver.change_to({"127.0.0.3:4702"});
  CHECK(sink.seeds.empty());  // no event
  resolver.change_to({"127.0.0.4:4702", "here.test:4702"});
  CHECK(sink.seeds == std::vector<Address>{*parse_address("127.0.0.4:4702")});
  loop.run();  // already stopped by the seeds
  loop.run();
  CHECK(sink.seeds == std::vector<Address>{*parse_address("127.0.0.4:4702"), *parse_address("127.0.0.1:4702"),
                                           *parse_address("127.0.0.2:4702")});
}
