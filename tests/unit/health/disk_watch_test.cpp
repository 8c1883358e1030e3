#include "health/observe/disk_watch.hpp"

#include <doctest/doctest.h>

#include <optional>

using namespace starling;
using namespace starling::health;

namespace {

const Result<storage::Answer> done = storage::Answer{storage::Done{}};
const Result<storage::Answer> no_room = fail(ErrorCode::disk_full, "no room");

struct Watched {
  void answer(port::Ticket ticket, const Result<storage::Answer>& answer) {
    watch.on_stored(ticket, answer, tickets, now, out);
  }
  /// Fires the timer. Returns the ticket of the resulting storage command, if any.
  std::optional<port::Ticket> look() {
    port::Ticket timer;
    for (const auto& effect : out.effects())
      if (const auto* armed = std::get_if<port::ArmTimer>(&effect)) timer = armed->ticket;
    out.clear();
    watch.on_timer(timer, tickets, out);
    for (const auto& effect : out.effects())
      if (const auto* store = std::get_if<port::Store>(&effect)) return store->ticket;
    return std::nullopt;
  }
  std::size_t notices() {
    std::size_t count = 0;
    for (const auto& effect : out.effects()) count += std::holds_alternative<port::Notice>(effect) ? 1 : 0;
    return count;
  }

  DiskWatch watch;
  port::Tickets tickets{port::Room::node};
  port::Outbox out;
  Instant now{10s};
};

constexpr port::Ticket put{port::Room::replica, 7};

}  // namespace

TEST_CASE_FIXTURE(Watched, "a disk with room is not watched") {
  watch.start(false, tickets, now, out);
  answer(put, done);
  answer(put, fail(ErrorCode::too_many_siblings, "no"));
  CHECK_FALSE(watch.full());
  CHECK(out.effects().empty());
}

TEST_CASE_FIXTURE(Watched, "a full disk is told once, and asked about until it has room") {
  answer(put, no_room);
  answer(put, no_room);
  CHECK(watch.full());
  CHECK(notices() == 1);
  auto asked = look();
  REQUIRE(asked);
  answer(*asked, no_room);
  CHECK(watch.full());
  asked = look();
  REQUIRE(asked);
  answer(put, done);  // a delete
  CHECK(watch.full());
  answer(*asked, done);
  CHECK_FALSE(watch.full());
  CHECK(notices() == 1);
  CHECK_FALSE(look());
}

TEST_CASE_FIXTURE(Watched, "a start on a full disk is told too") {
  watch.start(true, tickets, now, out);
  CHECK(watch.full());
  CHECK(notices() == 1);
  CHECK(look());
}

TEST_CASE_FIXTURE(Watched, "a full index is not reported as a full disk") {
  answer(put, fail(ErrorCode::disk_full, storage::index_full_message));
  CHECK_FALSE(watch.full());
}

TEST_CASE_FIXTURE(Watched, "space is short when the disk or the index is nearly full") {
  watch.set_usage({.data_bytes = 90, .disk_free_bytes = 10});
  CHECK(watch.is_short_of_space());
  watch.set_usage({.index_entries = 90, .index_capacity = 100});
  CHECK(watch.is_short_of_space());
  watch.set_usage({.data_bytes = 50, .disk_free_bytes = 50, .index_entries = 50, .index_capacity = 100});
  CHECK_FALSE(watch.is_short_of_space());
  answer(put, no_room);
  CHECK(watch.is_short_of_space());
}

TEST_CASE("garbage presses when it takes a tenth of the index, or adds to a shortage") {
  const auto presses = [](const starling::wire::Usage& usage) {
    starling::health::DiskWatch watch;
    watch.set_usage(usage);
    return watch.is_pressed_by_garbage();
  };
  CHECK_FALSE(presses({.index_capacity = 100'000, .tombstones = 5000, .hints = 5000}));
  CHECK(presses({.index_capacity = 100'000, .tombstones = 5000, .expired = 1, .hints = 5000}));
  CHECK_FALSE(presses({.data_bytes = 90, .disk_free_bytes = 10, .hints = 10}));
  CHECK(presses({.data_bytes = 90, .disk_free_bytes = 10, .expired = 1}));
  CHECK(presses({.tombstones = 1'000'000}));
}
