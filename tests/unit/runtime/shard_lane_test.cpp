#include "runtime/disk/shard_lane.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <future>
#include <latch>
#include <thread>
#include <utility>

#include "format/reserved_bucket.hpp"
#include "runtime/disk/disk_thread.hpp"
#include "storage/boot.hpp"
#include "storage/log/disk_files.hpp"
#include "storage/log/log_engine.hpp"
#include "storage/log/segment_cache.hpp"
#include "support/temp_directory.hpp"

using namespace starling;
using runtime::ShardLane;

namespace {

/// Where syncs wait, once `slow` is set, until the test lets them go on.
struct SlowDisk {
  std::atomic<bool> slow;
  std::promise<void> waits, go_on;
  std::function<void()> before_next_write;
  std::function<void()> before_read;   ///< if set, nothing is in the page cache
  std::atomic<std::uint64_t> evicted;  ///< bytes
};

class SlowFile final : public storage::log::File {
 public:
  SlowFile(std::unique_ptr<storage::log::File> file, SlowDisk& disk) : file_(std::move(file)), disk_(disk) {}
  Result<std::uint64_t> size() override { return file_->size(); }
  Result<> read(std::uint64_t at, std::span<char> to) override {
    if (disk_.before_read && to.size() >= storage::log::large_bytes) disk_.before_read();
    return file_->read(at, to);
  }
  Result<bool> try_read(std::uint64_t at, std::span<char> to) override {
    return disk_.before_read ? false : file_->try_read(at, to);
  }
  void evict(std::uint64_t, std::uint64_t size) override { disk_.evicted += size; }
  bool fetch(std::uint64_t at, std::uint64_t size) override { return file_->fetch(at, size); }
  Result<> write(std::uint64_t at, BytesView bytes) override {
    if (disk_.before_next_write) std::exchange(disk_.before_next_write, {})();
    return file_->write(at, bytes);
  }
  Result<> grow(std::uint64_t size) override { return file_->grow(size); }
  Result<> truncate(std::uint64_t size) override { return file_->truncate(size); }
  Result<> sync() override {
    if (disk_.slow.exchange(false)) {
      disk_.waits.set_value();
      disk_.go_on.get_future().wait();
    }
    return file_->sync();
  }

 private:
  std::unique_ptr<storage::log::File> file_;
  SlowDisk& disk_;
};

class SlowFiles final : public storage::log::Files {
 public:
  SlowFiles(std::unique_ptr<storage::log::Files> files, SlowDisk& disk) : files_(std::move(files)), disk_(disk) {}
  Result<std::vector<std::string>> names() override { return files_->names(); }
  Result<std::unique_ptr<storage::log::File>> open(const std::string& name) override {
    auto file = files_->open(name);
    if (!file) return file;
    return std::make_unique<SlowFile>(*std::move(file), disk_);
  }
  Result<> remove(const std::string& name) override { return files_->remove(name); }
  Result<> rename(const std::string& from, const std::string& to) override { return files_->rename(from, to); }
  Result<> sync_names() override { return files_->sync_names(); }

 private:
  std::unique_ptr<storage::log::Files> files_;
  SlowDisk& disk_;
};

ring::Key key_of_lane() { return ring::Key::make("", "k").value(); }
ring::Key key_of_a_chunk() { return ring::Key::make(ring::reserved_bucket, ring::chunk_prefix).value(); }
storage::Command write_to(PartitionId partition) {
  return storage::Put{.partition = partition, .key = key_of_lane(), .context = {}, .sibling = {}, .siblings_max = 100};
}

struct SlowLane {
  SlowLane() : engine(open()), shard(storage::Shard::open(*engine, Random(1)).value()), lane(*engine, shard) {}
  std::unique_ptr<storage::Engine> open() {
    auto files = storage::log::open_disk_files(place.path()).value();
    std::unique_ptr<storage::Engine> opened =
        storage::LogEngine::open(std::make_unique<SlowFiles>(std::move(files), disk), {}).value();
    Random random(1);
    REQUIRE(storage::boot(*opened, random, storage::Durability::full));
    return opened;
  }
  std::vector<Result<storage::Answer>> run_all(std::span<storage::Command> commands) {
    runtime::DiskBatch batch;
    for (storage::Command& command : commands) batch.add({}, std::move(command));
    return lane.run(batch);
  }
  storage::Answer run(storage::Command command) { return run_all({&command, 1}).front().value(); }
  void put(PartitionId partition, const ring::Key& key, const Bytes& value) {
    run(storage::Put{
        .partition = partition, .key = key, .context = {}, .sibling = {.value = value}, .siblings_max = 1});
  }

  test::TempDirectory place;
  SlowDisk disk;
  std::unique_ptr<storage::Engine> engine;
  storage::Shard shard;
  ShardLane lane;
};

struct Answers final : runtime::EventSink {
  void handle(port::Event&& event) override { numbers.push_back(std::get<port::StorageAnswered>(event).ticket.number); }
  std::vector<std::uint64_t> numbers;
};

}  // namespace

TEST_CASE("while a commit to the log waits for the disk keys are read, but not those that it has changed") {
  SlowLane one;
  one.disk.slow = true;
  std::thread writer([&] {
    storage::Command command = write_to(PartitionId{0});
    CHECK(one.run_all({&command, 1}).front());
  });
  one.disk.waits.get_future().wait();
  if (const auto inside = one.lane.try_enter(); inside) {
    CHECK_FALSE(one.lane.may_read(storage::Get{PartitionId{0}, key_of_lane()}));
    CHECK(one.lane.may_read(storage::GetDigest{PartitionId{1}, key_of_lane()}));
    CHECK(one.lane.may_read(storage::Get{PartitionId{0}, ring::Key::make("", "other").value()}));
    CHECK(one.shard.read(storage::Get{PartitionId{1}, ring::Key::make("", "other").value()}));
  } else {
    FAIL_CHECK("the lane is taken");
  }
  one.disk.go_on.set_value();
  writer.join();
  const auto inside = one.lane.try_enter();
  REQUIRE(inside.owns_lock());
  REQUIRE(one.lane.may_read(storage::Get{PartitionId{0}, key_of_lane()}));
  const auto read = one.shard.read(storage::Get{PartitionId{0}, key_of_lane()});
  CHECK(std::get<storage::GetAnswer>(*read).object.siblings.size() == 1);
}

TEST_CASE("nothing is read while a commit waits that may have changed any partition") {
  SlowLane one;
  one.disk.slow = true;
  std::thread writer([&] {
    storage::Command command = storage::SaveRecord{.name = "name", .bytes = "bytes"};
    CHECK(one.run_all({&command, 1}).front());
  });
  one.disk.waits.get_future().wait();
  CHECK_FALSE(one.lane.try_enter().owns_lock());
  one.disk.go_on.set_value();
  writer.join();
}

TEST_CASE("keys are read while a commit waits that has a survey and a hint in it") {
  SlowLane one;
  one.disk.slow = true;
  std::jthread writer([&] {
    std::vector<storage::Command> commands{write_to(PartitionId{0}), storage::Survey{{PartitionId{0}}},
                                           storage::KeepHint{NodeId{2}, PartitionId{0}, key_of_lane()}};
    CHECK(one.run_all(commands).back());
  });
  one.disk.waits.get_future().wait();
  CHECK(one.lane.try_enter().owns_lock());
  one.disk.go_on.set_value();
}

TEST_CASE("keys are read while housekeeping waits for the disk") {
  SlowLane one;
  for (int i = 0; i < 40; ++i) {
    storage::Command command = storage::SaveRecord{.name = "name", .bytes = Bytes(1024 * 1024, 'v')};
    REQUIRE(one.run_all({&command, 1}).front());
  }
  one.disk.slow = true;
  std::thread cleaner([&] { CHECK(one.lane.maintain(storage::Engine::Pace::idle)); });
  one.disk.waits.get_future().wait();
  if (const auto inside = one.lane.try_enter(); inside)
    CHECK(one.shard.read(storage::Get{PartitionId{0}, key_of_lane()}));
  else
    FAIL_CHECK("the lane is taken");
  one.disk.go_on.set_value();
  cleaner.join();
}

TEST_CASE("cold reads wait for the disk together, and delay no commit and no cached read") {
  constexpr std::uint64_t cold_reads = 16;
  const auto cold_key = [](std::uint64_t i) {
    return i == 0 ? key_of_a_chunk() : ring::Key::make("", std::to_string(i)).value();
  };
  SlowLane one;
  for (std::uint64_t i = 0; i < cold_reads; ++i) one.put({}, cold_key(i), Bytes(storage::log::large_bytes, 'v'));
  one.put({}, key_of_lane(), "small");
  std::latch in_flight(cold_reads + 1);
  one.disk.before_read = [&] { in_flight.arrive_and_wait(); };
  Answers answers;
  runtime::Loop loop;
  runtime::DiskThread thread(loop, answers, one.lane, [](const Error&) {});
  for (std::uint64_t i = 0; i < cold_reads; ++i) thread.submit({.number = i}, storage::Get{{}, cold_key(i)});
  thread.submit({.number = 100}, storage::Get{{}, key_of_lane()});
  thread.submit({.number = 101}, write_to({}));
  thread.hand_over();
  while (answers.numbers.size() < 2) uv_run(loop.get(), UV_RUN_ONCE);
  CHECK(answers.numbers == std::vector<std::uint64_t>{100, 101});
  in_flight.count_down();
  while (answers.numbers.size() < 2 + cold_reads) uv_run(loop.get(), UV_RUN_ONCE);
}

TEST_CASE("a read that finishes while its batch is still being written is not forgotten") {
  const Bytes large(storage::log::large_bytes, 'v');
  SlowLane one;
  one.put({}, key_of_lane(), large);
  std::latch writing(1), noticed(1);
  one.disk.before_read = [&] { writing.wait(); };
  one.disk.before_next_write = [&] {
    writing.count_down();
    noticed.wait();
  };
  Answers answers;
  runtime::Loop loop;
  runtime::DiskThread thread(loop, answers, one.lane, [](const Error&) {});
  thread.submit({.number = 1}, write_to({}));
  thread.submit({.number = 2}, storage::Put{.key = key_of_a_chunk(), .sibling = {.value = large}});
  thread.hand_over();
  writing.wait();
  uv_run(loop.get(), UV_RUN_ONCE);
  noticed.count_down();
  while (answers.numbers.size() < 2) uv_run(loop.get(), UV_RUN_ONCE);
  CHECK(answers.numbers == std::vector<std::uint64_t>{2, 1});
}

TEST_CASE("a chunk leaves the system's memory when it is written and when it is read, and another value stays") {
  SlowLane one;
  const Bytes value(ring::chunk_bytes, 'c');
  one.disk.before_read = [] {};
  one.lane.read_by([](const auto& reads) { reads->run(0); });
  const auto get = [&](const ring::Key& key) {
    storage::Command command = storage::Get{{}, key};
    REQUIRE(one.run_all({&command, 1}).empty());
    CHECK(std::get<storage::GetAnswer>(one.run_all({}).at(0).value()).object.siblings.at(0).value == value);
  };
  one.put(PartitionId{0}, key_of_a_chunk(), value);
  CHECK(one.disk.evicted / value.size() == 1);
  get(key_of_a_chunk());
  CHECK(one.disk.evicted / value.size() == 2);
  one.put(PartitionId{0}, key_of_lane(), value);
  get(key_of_lane());
  CHECK(one.disk.evicted / value.size() == 2);
}

TEST_CASE("a read past the page cache returns any range of a file, synced or not, and nothing beyond its end") {
  const test::TempDirectory place;
  const auto files = storage::log::open_disk_files(place.path()).value();
  const auto file = files->open("file").value();
  REQUIRE(files->rename("file", "recycled"));
  REQUIRE(files->open("file").value()->write(0, Bytes(20'000, 'x')));
  Bytes content;
  while (content.size() < 10'000) content += std::to_string(content.size());
  REQUIRE(file->write(0, content));
  for (const std::size_t at : {0, 1, 511, 512, 4095, 9000})
    for (const std::size_t size : {std::size_t{1}, std::size_t{512}, content.size() - at}) {
      Bytes bytes(size, ' ');
      REQUIRE(file->read_uncached(at, bytes));
      CHECK(bytes == content.substr(at, size));
    }
  CHECK_FALSE(file->read_uncached(1, content));
}

TEST_CASE("a read that found the disk thread in the lane does not wait for its commit") {
  Answers answers;
  SlowLane one;
  std::promise<void> inside, asked;
  one.disk.slow = true;
  one.disk.before_next_write = [&] {
    inside.set_value();
    asked.get_future().wait();
  };
  runtime::Loop loop;
  runtime::DiskThread thread(loop, answers, one.lane, [](const Error&) {});
  thread.submit({.number = 1}, write_to(PartitionId{0}));
  thread.hand_over();
  inside.get_future().wait();
  thread.submit({.number = 2}, storage::Get{PartitionId{0}, key_of_lane()});
  thread.submit({.number = 3}, storage::Get{PartitionId{1}, ring::Key::make("", "other").value()});
  thread.hand_over();
  asked.set_value();
  one.disk.waits.get_future().wait();
  uv_run(loop.get(), UV_RUN_NOWAIT);
  CHECK(answers.numbers == std::vector<std::uint64_t>{3});
  one.disk.go_on.set_value();
}

TEST_CASE("a read that waited for the sync of its key does not wait for the next commit") {
  Answers answers;
  SlowLane one;
  std::promise<void> inside, looked;
  one.disk.slow = true;
  runtime::Loop loop;
  runtime::DiskThread thread(loop, answers, one.lane, [](const Error&) {});
  thread.submit({.number = 1}, write_to(PartitionId{0}));
  thread.hand_over();
  one.disk.waits.get_future().wait();
  thread.submit({.number = 2}, write_to(PartitionId{1}));
  thread.submit({.number = 3}, storage::Get{PartitionId{0}, key_of_lane()});
  thread.hand_over();
  one.disk.before_next_write = [&] {
    inside.set_value();
    looked.get_future().wait();
  };
  one.disk.go_on.set_value();
  inside.get_future().wait();
  uv_run(loop.get(), UV_RUN_NOWAIT);
  CHECK(answers.numbers == std::vector<std::uint64_t>{1, 3});
  looked.set_value();
}
