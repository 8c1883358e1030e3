#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "starling/types.hpp"

namespace starling::bench {

/// The mixes of YCSB (Cooper et al. 2010), the plain ones, and last those of atomic keys.
enum class Workload {
  load,   ///< every key once, in order
  put,    ///< uniform overwrites
  get,    ///< uniform reads
  a,      ///< half reads, half updates, zipfian
  b,      ///< 95 % reads, 5 % updates, zipfian
  c,      ///< reads, zipfian
  d,      ///< 95 % reads of the latest, 5 % inserts
  e,      ///< 95 % range queries from a zipfian start, 5 % inserts at uniform places
  f,      ///< half reads, half read-modify-writes, zipfian
  clear,  ///< deletes every key once, in order
  last,   ///< queries for the last items of a collection
  atomic_load,  ///< every atomic key once, in order
  atomic_get,   ///< uniform
  atomic_put,   ///< uniform, without a condition
  atomic_cas,   ///< compare-and-set, in order, so that concurrent operations have separate keys
  atomic_add,   ///< uniform
};

/// What is to be done.
struct Plan {
  std::vector<std::string> nodes{"127.0.0.1:4701"};
  std::string login, cluster_key, zone;  ///< see ClientOptions
  Workload workload{};
  std::string workload_name;
  std::uint64_t operations{};        ///< 0: as many as `time` holds
  std::chrono::milliseconds time{};  ///< 0: until `operations` are done
  std::uint64_t keys = 1'000'000;
  std::uint64_t collections{};  ///< the keys are items of so many collections; 0: they are plain keys
  std::uint32_t limit{};        ///< the most items of a query; 0: the workload's default
  bool uniform{};  ///< all keys are equally likely, also where the workload is zipfian
  std::size_t value_bytes = 100;
  std::string values = "random";  ///< or "json"
  std::uint32_t connections = 64;
  std::uint32_t pipeline = 1;  ///< operations under way per connection
  double rate{};               ///< offered per second, whatever the answers do: an open loop
  bool closed{};               ///< or else: the next begins when one ends
  std::chrono::milliseconds timeout{5000};
  std::chrono::milliseconds stretch{};  ///< tells how each such part of the run goes; 0: not
  std::string bucket;
  api::Level r, w;
  std::optional<std::chrono::milliseconds> ttl;
  bool replace{};  ///< updates overwrite, without a context
  std::vector<pid_t> cpu_of;
  std::uint64_t seed = 1;
  bool json{};
  std::string floor_directory;  ///< where to measure the floor too; empty: not

  bool atomic() const { return workload >= Workload::atomic_load; }
  bool queries() const { return workload == Workload::e || workload == Workload::last; }
  std::uint32_t query_limit() const { return limit > 0 ? limit : workload == Workload::e ? 100 : 20; }
  /// Returns whether the run needs a ledger entry for each key.
  bool tracks_keys() const { return workload == Workload::load ? operations > keys : !queries(); }
  bool open_loop() const { return rate > 0; }
  std::uint32_t in_flight_max() const { return connections * pipeline; }
  /// R + W > N by default and for "quorum" or "all": then no read may miss an acknowledged write, unless
  /// it has expired or lost to a concurrent overwrite.
  bool reads_see_writes() const {
    auto majority = [](const api::Level& level) {
      using enum api::Level::Kind;
      return level.kind == standard || level.kind == quorum || level.kind == all;
    };
    return majority(r) && majority(w) && !ttl && !replace;
  }
};

}  // namespace starling::bench
