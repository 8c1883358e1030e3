#include <doctest/doctest.h>

#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "contract/store.hpp"

/// A shard whose files another process removes: it acknowledges nothing that the next start would lack.
namespace starling::test {
namespace {

namespace fs = std::filesystem;

using NormalLogDisk = FileDisk<open_log, storage::Durability::normal>;

void replace_by_copy(const fs::path& path) {
  const fs::path old = path.native() + ".old";
  fs::rename(path, old);
  fs::copy(old, path, fs::copy_options::recursive);
}

void for_each_file(const fs::path& directory, void (*change)(const fs::path&)) {
  for (const auto& entry : std::vector(fs::directory_iterator(directory), {})) change(entry.path());
}

void remove_path(const fs::path& path) { fs::remove_all(path); }

const std::map<std::string, std::function<void(const fs::path&)>> directory_faults{
    {"deleted", remove_path},
    {"renamed", [](const fs::path& directory) { fs::rename(directory, directory.native() + ".old"); }},
    {"replaced", replace_by_copy},
    {"emptied", [](const fs::path& directory) { for_each_file(directory, remove_path); }},
    {"files replaced", [](const fs::path& directory) { for_each_file(directory, replace_by_copy); }},
};

TEST_CASE_TEMPLATE("the loss of the directory fails the next write, and is found without one", Kind, FullDisk,
                   NormalDisk, LogDisk, NormalLogDisk) {
  for (const auto& fault : directory_faults) {
    for (const bool idle : {false, true}) {
      CAPTURE(fault.first);
      CAPTURE(idle);
      Store<Kind> store;
      REQUIRE(store.put("before", "v"));
      REQUIRE(store.shard().check_files());
      fault.second(store.disk().place());
      CHECK_FALSE((idle ? store.shard().check_files().has_value() : store.put("after", "v").has_value()));
      CHECK(store.shard().poisoned());
    }
  }
}

TEST_CASE("a write-ahead log that is replaced is found") {
  Store<FullDisk> store;
  replace_by_copy(store.disk().place() / "starling.db-wal");
  CHECK_FALSE(store.put("k", "v"));
}

TEST_CASE("an older segment that is deleted, emptied or replaced is found without a read") {
  const auto empty = +[](const fs::path& file) { fs::resize_file(file, 0); };
  for (const auto change : {&remove_path, empty, &replace_by_copy}) {
    Store<LogDisk> store;
    for (int i = 0; i < 4; ++i) REQUIRE(store.put(std::to_string(i), Bytes(4096, 'v')));
    REQUIRE(store.shard().check_files());
    change(store.disk().place() / "segment-0000000002");
    const auto checked = store.shard().check_files();
    REQUIRE_FALSE(checked);
    CHECK(checked.error().message.contains("segment-0000000002"));
  }
}

}  // namespace
}  // namespace starling::test
