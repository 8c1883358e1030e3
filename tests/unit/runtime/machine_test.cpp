#include <doctest/doctest.h>

#include "runtime/config/config.hpp"
#include "runtime/disk/node_directories.hpp"
#include "runtime/machine/board.hpp"
#include "runtime/machine/layout.hpp"
#include "support/temp_directory.hpp"

using namespace starling;
using namespace starling::runtime;

TEST_CASE("node.count: auto follows the scarcer resource") {
  CHECK(suitable_count(1, 1ULL << 20) == 1);
  CHECK(suitable_count(9, 64ULL << 30) == 4);
  CHECK(suitable_count(32, 3ULL << 30) == 3);
  CHECK(suitable_count(256, 1ULL << 40) == 16);
}

TEST_CASE("node.count: names, directories and ports are derived") {
  Settings machine;
  REQUIRE(read_toml(machine, "node = {name = 'a', count = 3}\nannounce.peer = '[::1]:9000'", "test"));
  const Settings first = node_settings(machine, 1), third = node_settings(machine, 3);
  CHECK(first.node.name == "a");
  CHECK(first.node.data_dir == machine.node.data_dir);
  CHECK(first.listen.peer == machine.listen.peer);
  CHECK(third.node.name == "a.3");
  CHECK(third.node.data_dir == "starling-data/kvnode.3");
  CHECK(third.listen.http == "127.0.0.1:4725");
  CHECK(third.announce.peer == "[::1]:9020");
  CHECK(third.announce.client.empty());
  CHECK_FALSE(third.node.machine.empty());
}

TEST_CASE("node.count: settings that cannot be derived are refused") {
  const auto refusal = [](const std::string& toml) {
    Settings machine;
    machine.node.count = 2;
    if (const auto read = read_toml(machine, toml, "test"); !read) return read.error().message;
    const auto layout = find_layout(machine);
    return layout ? std::string() : layout.error().message;
  };
  CHECK(refusal("node.count = 'auto'") == "");
  CHECK(refusal("node.count = 0").contains("from 1 to 64"));
  CHECK(refusal("listen.peer = '127.0.0.1:4711'").contains("listen.peer of node 1 and listen.client of node 2"));
  CHECK(refusal("listen.redis = '127.0.0.1:4705'").contains("listen.redis and listen.http of node 1"));
  CHECK(refusal("announce.peer = 'a:65530'").contains("a lower port"));
  CHECK(refusal("node.name = '" + std::string(63, 'a') + "'").contains("Shorten node.name"));
}

TEST_CASE("node.count: a node above the count runs until its directory is vacated") {
  const test::TempDirectory root;
  Settings machine;
  machine.node.data_dir = root.path();
  const auto third = node_directory(root.path(), 3);
  for (int round = 0; round < 2; ++round) {
    REQUIRE(occupy_directory(third));
    CHECK(find_layout(machine)->numbers == std::set<std::uint32_t>{1, 3});
    CHECK(disk_sharers(third) == 2);
    vacate_directory(third);
    CHECK(find_layout(machine)->numbers.size() == 1);
    CHECK(disk_sharers(root.path()) == 1);
  }
}

TEST_CASE("node.count: the fittest nodes accept clients, and only members make the machine unready") {
  Board board;
  const Board::Clock::time_point now;
  board[1].state = NodeState::outside;
  board[2].state = NodeState::ready;
  CHECK_FALSE(board.should_accept(1, 1, now));
  CHECK(board.should_accept(2, 1, now));
  CHECK(board.should_accept(2, 2, now));
  CHECK(board.find_unready(now) == 0);
  board[3].state = NodeState::unready;
  CHECK(board.find_unready(now) == 3);

  board[1].heartbeat = now + 6s;  // the others are frozen
  CHECK(board.should_accept(1, 2, now + 6s));
  CHECK(board.find_unready(now + 6s) == 2);
}

TEST_CASE("node.count: a ready node keeps its connections until it falls silent") {
  Board board;
  const Board::Clock::time_point now;
  board[1].state = board[2].state = NodeState::ready;
  CHECK_FALSE(board.should_accept(1, 2, now + 900ms));
  CHECK(board.should_accept(1, 2, now + 1100ms));
}

TEST_CASE("node.count: an index is full only when all together are") {
  Board board;
  CHECK(board.pool_index(1, 140, 100, 2) == 170);
  CHECK(board.pool_index(2, 0, 100, 2) == 30);
  CHECK(board.pool_index(2, 60, 100, 2) == 60);
  CHECK(board.pool_index(1, 140, 100, 2) == 140);
  CHECK(board.pool_index(1, 60, 100, 2) == 100);
  board.pool_index(1, 500, 100, 2);
  CHECK(board.pool_index(2, 0, 100, 2) == 1);
}
