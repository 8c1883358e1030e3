#include "runtime/disk/disk_batch.hpp"

#include <doctest/doctest.h>

#include <initializer_list>
#include <string>

using namespace starling;
using namespace starling::runtime;

namespace {

constexpr std::size_t chunk_size = 256 * 1024;

ring::Key key_named(const std::string& name) { return ring::Key::make("", name).value(); }
storage::Command writes(const std::string& name, std::size_t bytes = 1) {
  storage::Put put{.partition = PartitionId{0}, .key = key_named(name), .context = {}, .sibling = {}};
  put.sibling.value = Bytes(bytes, 'x');
  return put;
}
storage::Command merges(const std::string& name, std::size_t bytes) {
  return storage::Merge{PartitionId{0}, key_named(name), Bytes(bytes, 'x')};
}
storage::Command reads(const std::string& name) { return storage::Get{PartitionId{0}, key_named(name)}; }

/// Commands whose tickets are their places.
struct Waiting {
  Waiting(std::initializer_list<storage::Command> commands) {
    for (const auto& command : commands) batch.add({port::Room::replica, number++}, storage::Command(command));
  }
  std::vector<std::uint64_t> next(bool small_before = false) {
    DiskBatch next;
    take_next(batch, next, small_before);
    std::vector<std::uint64_t> places;
    for (const port::Ticket& ticket : next.tickets) places.push_back(ticket.number);
    return places;
  }

  DiskBatch batch;
  std::uint64_t number = 0;
};
using Places = std::vector<std::uint64_t>;

}  // namespace

TEST_CASE("small commands are one commit, however many") {
  Waiting waiting{writes("a"), reads("a"), merges("b", 1000), storage::LookForRoom{}, writes("a")};
  CHECK(waiting.next() == Places{0, 1, 2, 3, 4});
  CHECK(waiting.batch.empty());
}

TEST_CASE("reads do not wait for the commit of large values") {
  Waiting waiting{writes("a", chunk_size), reads("a"), writes("b"), reads("c")};
  CHECK(waiting.next() == Places{1, 3});
  CHECK(waiting.next() == Places{0, 2});
}

TEST_CASE("small writes share a commit with few large values, and overtake the others") {
  Waiting waiting{writes("a", chunk_size), merges("b", chunk_size),
                  writes("c", chunk_size), writes("d"),
                  writes("e", chunk_size), writes("f")};
  CHECK(waiting.next() == Places{0, 1, 3, 5});
  CHECK(waiting.next(true) == Places{2, 4});
}

TEST_CASE("large values alone take larger commits, unless small ones came before") {
  Waiting waiting{};
  for (int i = 0; i < 40; ++i) waiting.batch.add({}, writes(std::to_string(i), chunk_size));
  CHECK(waiting.next(true).size() == 2);
  CHECK(waiting.next().size() == 16);
  CHECK(waiting.next().size() == 16);
  CHECK(waiting.next().size() == 6);
}

TEST_CASE("a value larger than a commit is to be is a commit of its own") {
  Waiting waiting{writes("a", 8 * 1024 * 1024), writes("b", 8 * 1024 * 1024), writes("c")};
  CHECK(waiting.next() == Places{0, 2});
  CHECK(waiting.next() == Places{1});
}

TEST_CASE("writes of one key stay in order, and nothing overtakes what is no write of a key") {
  Waiting waiting{writes("a", chunk_size),
                  writes("b", chunk_size),
                  writes("c", chunk_size),
                  writes("c"),
                  writes("d"),
                  storage::DropTree{{}},
                  writes("e"),
                  writes("f", chunk_size)};
  CHECK(waiting.next() == Places{0, 1, 4});
  CHECK(waiting.next() == Places{2, 3, 5, 6, 7});
}
