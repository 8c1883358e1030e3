#include "runtime/process/processor_use.hpp"

#include <doctest/doctest.h>

#include <fstream>

#include "support/temp_directory.hpp"

namespace starling::runtime {
namespace {

TEST_CASE("a thread that runs or waits for a processor most of the time saturates the process") {
  const test::TempDirectory threads;
  const auto report = [&](const char* thread, Duration running, Duration waiting) {
    std::filesystem::create_directory(threads.path() / thread);
    std::ofstream(threads.path() / thread / "schedstat") << running.count() << ' ' << waiting.count() << " 7\n";
  };
  ProcessorUse use(threads.path());
  report("1", 10s, 10s);
  CHECK_FALSE(use.is_saturated(Instant{1s}));
  report("1", 10300ms, 10s);
  report("2", 20s, 0s);
  CHECK_FALSE(use.is_saturated(Instant{2s}));
  report("2", 20300ms, 600ms);
  CHECK(use.is_saturated(Instant{3s}));
  report("1", 10400ms, 10200ms);
  report("2", 20400ms, 800ms);
  CHECK(use.is_saturated(Instant{4s}));
  CHECK_FALSE(ProcessorUse(threads.path() / "absent").is_saturated(Instant{1s}));
}

}  // namespace
}  // namespace starling::runtime
