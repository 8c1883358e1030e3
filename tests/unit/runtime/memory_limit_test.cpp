#include "runtime/process/memory_limit.hpp"

#include <doctest/doctest.h>
#include <sys/resource.h>

#include <fstream>
#include <map>
#include <string>

#include "runtime/disk/storage_location.hpp"
#include "runtime/process/processors.hpp"
#include "support/temp_directory.hpp"

using namespace starling;

namespace {

/// Creates `files` under /sys/fs/cgroup.
void write_cgroups(const test::TempDirectory& root, const std::string& groups,
                   std::map<std::string, std::string> files) {
  files["../../../proc/self/cgroup"] = groups;
  for (const auto& [name, text] : files) {
    const auto path = (root.path() / "sys/fs/cgroup" / name).lexically_normal();
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text << '\n';
  }
}

std::optional<std::uint64_t> limit_with(const std::string& groups, std::map<std::string, std::string> files) {
  const test::TempDirectory root;
  write_cgroups(root, groups, std::move(files));
  return runtime::cgroup_memory_max(root.path());
}

TEST_CASE("the lowest CPU quota of either cgroup version counts") {
  const test::TempDirectory root;
  write_cgroups(root, "0::/a/b", {{"a/b/cpu.max", "max 100000"}});
  CHECK_FALSE(runtime::cgroup_processors_max(root.path()));
  write_cgroups(root, "0::/a/b", {{"a/cpu.max", "650000 100000"}, {"cpu.max", "900000 100000"}});
  CHECK(runtime::cgroup_processors_max(root.path()) == 6);
  write_cgroups(root, "5:cpuset:/other\n4:cpu,cpuacct:/a",
                {{"cpu/cpu.cfs_quota_us", "-1"},
                 {"cpu/cpu.cfs_period_us", "1000"},
                 {"cpu/a/cpu.cfs_quota_us", "4000"},
                 {"cpu/a/cpu.cfs_period_us", "1000"}});
  CHECK(runtime::cgroup_processors_max(root.path()) == 4);
}

TEST_CASE("enabled and running services divide the limit of their slice") {
  const test::TempDirectory root;
  const std::string own = "0::/k.slice/kvnode@a.service";
  const std::string enabled = "../../../etc/systemd/system/multi-user.target.wants/";
  write_cgroups(root, own,
                {{"k.slice/memory.max", "9000"},
                 {"k.slice/kvnode@a.service/memory.max", "max"},
                 {"k.slice/kvnode.service/memory.max", "max"},
                 {enabled + "kvnode@a.service", ""},
                 {enabled + "kvnode@b.service", ""},
                 {enabled + "ssh.service", ""}});
  CHECK(runtime::memory_sharers(root.path()) == 3);
  CHECK(runtime::cgroup_memory_max(root.path(), 3) == 3000);

  write_cgroups(root, own, {{"k.slice/kvnode@a.service/memory.max", "2000"}});
  CHECK(runtime::memory_sharers(root.path()) == 1);
  CHECK(runtime::cgroup_memory_max(root.path(), 3) == 2000);
  CHECK(runtime::cgroup_memory_max(root.path(), 4, 4) == 500);

  write_cgroups(root, "0::/user.slice", {});
  CHECK(runtime::memory_sharers(root.path()) == 1);
}

TEST_CASE("a service has the lowest limit of its cgroup and of those above it") {
  const std::string service = "0::/system.slice/kvnode.service";
  CHECK(limit_with(service, {{"system.slice/kvnode.service/memory.max", "5000"}}) == 5000);
  CHECK(limit_with(service, {{"system.slice/kvnode.service/memory.max", "5000"},
                             {"system.slice/kvnode.service/memory.high", "4000"}}) == 4000);
  CHECK(limit_with(service, {{"system.slice/kvnode.service/memory.max", "max"},
                             {"system.slice/memory.max", "3000"},
                             {"user.slice/memory.max", "1000"}}) == 3000);
}

TEST_CASE("a container has the limit at the top of its cgroups, whatever its group is called outside") {
  CHECK(limit_with("0::/", {{"memory.max", "5000"}}) == 5000);
  CHECK(limit_with("5:cpu,cpuacct:/docker/1\n4:memory:/docker/1\n0::/", {{"memory/memory.limit_in_bytes", "5000"}}) ==
        5000);
}

TEST_CASE("in version 1 of cgroups only the group of the memory controller counts") {
  CHECK(limit_with("5:cpu:/b\n4:memory:/a:1",
                   {{"memory/a:1/memory.limit_in_bytes", "5000"}, {"memory/b/memory.limit_in_bytes", "1000"}}) == 5000);
}

TEST_CASE("a process without a limit of a cgroup has none") {
  CHECK_FALSE(limit_with("0::/a", {{"a/memory.max", "max"}}));
  CHECK_FALSE(limit_with("", {}));
  CHECK_FALSE(limit_with("no group\n0::", {}));
  CHECK_FALSE(runtime::cgroup_memory_max("/nowhere"));
}

TEST_CASE("a process may use no more memory than ulimit allows") {
  rlimit before{};
  REQUIRE(getrlimit(RLIMIT_DATA, &before) == 0);
  const rlimit half{.rlim_cur = runtime::memory_max() / 2, .rlim_max = before.rlim_max};
  REQUIRE(setrlimit(RLIMIT_DATA, &half) == 0);
  const std::uint64_t limited = runtime::memory_max();
  REQUIRE(setrlimit(RLIMIT_DATA, &before) == 0);
  CHECK(limited > 0);
  CHECK(limited == half.rlim_cur);
}

TEST_CASE("the cache has an eighth of the node's memory, unless it is given a size") {
  runtime::Settings settings;
  CHECK(runtime::cache_of(settings, 8ULL << 30).bytes == 64ULL << 20);
  settings.storage.engine = runtime::EngineKind::sqlite;
  CHECK(runtime::cache_of(settings, 8ULL << 30).bytes == 1ULL << 30);
  CHECK(runtime::cache_of(settings, 100'000'000).bytes == 11ULL << 20);
  CHECK(runtime::cache_of(settings, 0).bytes == 1ULL << 20);
  settings.storage.cache_bytes = 64ULL << 20;
  const runtime::Cache cache = runtime::cache_of(settings, 8ULL << 30);
  CHECK(cache.digest_bytes() == 8ULL << 20);
  CHECK(cache.engine_bytes() == 56ULL << 20);
}

}  // namespace
