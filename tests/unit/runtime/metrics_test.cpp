#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <thread>

#include "../../support/temp_directory.hpp"
#include "runtime/metrics/machine_metrics.hpp"
#include "runtime/metrics/request_metrics.hpp"
#include "runtime/metrics/usage_monitor.hpp"

using namespace starling;
using namespace starling::runtime;

namespace {

using Labels = port::Metric::Labels;

/// The value with these labels; -1 where there is none.
double value_of(const std::vector<port::Metric>& metrics, std::string_view name, const Labels& labels = {},
                std::string_view part = {}) {
  for (const port::Metric& metric : metrics)
    for (const port::Metric::Sample& sample : metric.samples)
      if (metric.name == name && sample.labels == labels && sample.part == part) return sample.value;
  return -1;
}

}  // namespace

TEST_CASE("a value counts in each bucket whose bound it does not pass") {
  static constexpr std::array bounds{1.0, 2.5};
  Histogram histogram(bounds);
  for (const double value : {0.5, 1.0, 2.0, 9.0}) histogram.add(value);
  std::vector<port::Metric> metrics(1);
  histogram.append_to(metrics[0], {{"of", "x"}});
  CHECK(value_of(metrics, "", {{"of", "x"}, {"le", "1"}}, "bucket") == 2);
  CHECK(value_of(metrics, "", {{"of", "x"}, {"le", "2.5"}}, "bucket") == 3);
  CHECK(value_of(metrics, "", {{"of", "x"}, {"le", "+Inf"}}, "bucket") == 4);
  CHECK(value_of(metrics, "", {{"of", "x"}}, "sum") == 12.5);
  CHECK(value_of(metrics, "", {{"of", "x"}}, "count") == 4);
}

TEST_CASE("requests are counted by what was asked and how it ended, and timed") {
  const port::PutRequest removal{.key = {}, .tombstone = true};
  RequestMetrics requests;
  requests.on_answered(RequestMetrics::kind_of(port::GetRequest{}), 3ms, port::GetReply{.values = {"a", "b"}});
  requests.on_answered(RequestMetrics::kind_of(removal), 2s, port::Failure{{ErrorCode::in_doubt, "late"}, {}});
  std::vector<port::Metric> metrics;
  requests.append_to(metrics);
  CHECK(value_of(metrics, "starling_requests_total", {{"kind", "get"}, {"outcome", "done"}}) == 1);
  CHECK(value_of(metrics, "starling_requests_total", {{"kind", "delete"}, {"outcome", "IN_DOUBT"}}) == 1);
  CHECK(value_of(metrics, "starling_requests_total", {{"kind", "put"}, {"outcome", "done"}}) == 0);
  CHECK(value_of(metrics, "starling_request_seconds", {{"kind", "get"}, {"le", "0.0025"}}, "bucket") == 0);
  CHECK(value_of(metrics, "starling_request_seconds", {{"kind", "get"}, {"le", "0.005"}}, "bucket") == 1);
  CHECK(value_of(metrics, "starling_request_seconds", {{"kind", "delete"}}, "sum") == 2);
  CHECK(value_of(metrics, "starling_read_siblings", {{"le", "1"}}, "bucket") == 0);
  CHECK(value_of(metrics, "starling_read_siblings", {{"le", "2"}}, "bucket") == 1);
}

TEST_CASE("the machine is measured") {
  const auto metrics = machine_metrics();
  for (const std::string_view name :
       {"process_cpu_seconds_total", "process_resident_memory_bytes", "process_open_fds", "process_max_fds"}) {
    CAPTURE(name);
    CHECK(value_of(metrics, name) > 0);
  }
}

TEST_CASE("the data directory is measured at the start, and again every few seconds") {
  const test::TempDirectory directory;
  std::ofstream(directory.path() / "data") << std::string(1000, 'x');
  UsageMonitor monitor(
      directory.path(), [] { return ShardLane::Counts{}; }, [](const std::string&) {}, Instant{0s});
  const auto taken = [&] {
    std::vector<port::Metric> metrics;
    monitor.append_to(metrics);
    CHECK(value_of(metrics, "starling_disk_free_bytes") > 0);
    return value_of(metrics, "starling_data_bytes");
  };
  CHECK(taken() == 1000);
  std::filesystem::create_directory(directory.path() / "log");
  std::ofstream(directory.path() / "log/more") << std::string(500, 'x');
  monitor.update(Instant{1s});
  CHECK(taken() == 1000);
  for (int i = 0; i < 10'000 && taken() == 1000; ++i) {
    monitor.update(Instant{6s});
    std::this_thread::sleep_for(1ms);
  }
  CHECK(taken() == 1500);
}

TEST_CASE("reading the records of uploads, as the status does, is no load of clients") {
  RequestMetrics requests;
  requests.recent_load(0, {});
  const ring::Key index = ring::Key::make(ring::reserved_bucket, "x").value();
  REQUIRE(index.kind == ring::KeyKind::internal);
  requests.on_answered(RequestMetrics::kind_of(port::GetRequest{.key = index}), 1ms, port::GetReply{});
  CHECK(requests.recent_load(0, {}).requests == 0);
}

TEST_CASE("the steps of an idempotency key count only if they fail") {
  const ring::Key record = ring::Key::make(ring::reserved_bucket, ring::write_record_prefix).value();
  const auto read = RequestMetrics::kind_of(port::GetRequest{.key = record});
  RequestMetrics requests;
  requests.on_answered(read, 1ms, port::GetReply{});
  requests.on_answered(RequestMetrics::kind_of(port::PutRequest{.key = record}), 1ms, port::PutReply{});
  requests.on_answered(read, 1ms, port::Failure{{ErrorCode::unavailable, "no majority"}});
  std::vector<port::Metric> metrics;
  requests.append_to(metrics);
  CHECK(value_of(metrics, "starling_requests_total", {{"kind", "get"}, {"outcome", "done"}}) == 0);
  CHECK(value_of(metrics, "starling_requests_total", {{"kind", "put"}, {"outcome", "done"}}) == 0);
  CHECK(value_of(metrics, "starling_requests_total", {{"kind", "put"}, {"outcome", "UNAVAILABLE"}}) == 1);
}
