#include "storage/unreceived_writes.hpp"

#include <doctest/doctest.h>

using namespace starling;

namespace {

constexpr ActorId actor{7};

causal::VersionVector up_to(std::uint64_t n) {
  causal::VersionVector context;
  context.advance({actor, n});
  return context;
}

struct Replica {
  void receive(std::uint64_t n, std::uint64_t now_ms) {
    seen.add({actor, n});
    unreceived.on_stored(up_to(n), seen, now_ms);
  }
  std::uint64_t written_by_ms(std::uint64_t n) const {
    constexpr std::uint64_t now_ms = 10'000;
    const auto actors = unreceived.covered_by(up_to(n), seen, now_ms);
    return actors.empty() ? 0 : now_ms - actors.front().age_ms;
  }

  causal::Seen seen;
  storage::UnreceivedWrites unreceived;
};

}  // namespace

TEST_CASE("a missed write keeps its time while later writes arrive") {
  Replica replica;
  replica.receive(1, 10);
  for (std::uint64_t n = 3; n < 100; ++n) replica.receive(n, 10 * n);
  CHECK(replica.written_by_ms(1) == 0);
  CHECK(replica.written_by_ms(99) == 30);

  replica.receive(101, 2000);
  CHECK(replica.written_by_ms(99) == 30);
  CHECK(replica.written_by_ms(101) == 2000);
  replica.receive(100, 2001);
  CHECK(replica.written_by_ms(101) == 30);
}

TEST_CASE("a missed write is never dated too early, however many there are") {
  Replica replica;
  for (std::uint64_t n = 2; n <= 200; n += 2) replica.receive(n, 10 * n);
  for (std::uint64_t n = 2; n <= 200; n += 2) CHECK(replica.written_by_ms(n) >= 10 * n);
  CHECK(replica.written_by_ms(198) == 1980);
}

TEST_CASE("a gap that repair closes keeps its time") {
  Replica replica;
  replica.receive(2, 20);
  replica.receive(3, 30);
  causal::Seen other;
  for (std::uint64_t n = 1; n <= 3; ++n) other.add({actor, n});
  replica.unreceived.on_adopted(replica.seen, other);
  replica.seen.join(other);
  CHECK(replica.written_by_ms(3) == 20);
}
