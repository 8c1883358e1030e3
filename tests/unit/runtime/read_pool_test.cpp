#include "runtime/disk/read_pool.hpp"

#include <doctest/doctest.h>

#include <latch>

using namespace starling;

namespace {

struct CallingReads : storage::DiskReads {
  CallingReads(std::size_t count, bool bulk, std::function<void()> call)
      : DiskReads(count, bulk, count == 1), each(std::move(call)) {}
  void read(std::size_t) override { each(); }
  std::function<void()> each;
};

}  // namespace

TEST_CASE("a read that hangs stops neither batches nor a growing queue of single reads") {
  constexpr int singles = 100;
  std::latch released(1), batch_in_flight(4), one_passed(1), all_done(singles + 2);
  std::atomic<int> passed = 0;
  runtime::ReadPool pool([&] { all_done.count_down(); });
  pool.start(std::make_shared<CallingReads>(1, false, [&] { released.wait(); }));
  pool.start(std::make_shared<CallingReads>(4, false, [&] { batch_in_flight.arrive_and_wait(); }));
  batch_in_flight.wait();
  for (int i = 0; i < singles; ++i)
    pool.start(std::make_shared<CallingReads>(1, false, [&] {
      if (++passed == 1) one_passed.count_down();
    }));
  one_passed.wait();
  released.count_down();
  all_done.wait();
  CHECK(passed == singles);
}
