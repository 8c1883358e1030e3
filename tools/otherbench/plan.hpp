#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace starling::otherbench {

enum class Store { redis, etcd };

enum class Workload {
  load,  ///< every key once, in order
  put,   ///< uniform overwrites
  get,   ///< uniform reads
  cas,   ///< uniform transactions that compare the loaded value and write it again; only etcd
  e,     ///< kvbench's range queries and inserts; only etcd
};

/// A server and its key range.
struct Target {
  std::string host;
  std::uint16_t port{};
  std::uint16_t first_slot = 0;
  std::uint16_t last_slot = 16'383;
};

/// A run's parameters, named as in kvbench.
struct Plan {
  Store store{};
  std::vector<Target> nodes;
  Workload workload{};
  std::uint32_t keys = 1'000'000;
  std::size_t value_bytes = 100;
  std::uint32_t connections = 64;
  std::uint32_t pipeline = 1;  ///< requests of one batch
  double rate{};               ///< 0 for a closed loop
  std::chrono::milliseconds time{};
  std::chrono::milliseconds stretch{};
  bool waits_for_sync{};  ///< writes to Redis end with WAITAOF too

  bool open_loop() const { return rate > 0; }
};

}  // namespace starling::otherbench
