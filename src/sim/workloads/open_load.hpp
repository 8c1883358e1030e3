#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "sim/world/world.hpp"

namespace starling::sim {

/// Writes or reads keys at a given rate, however slowly they are answered. Nothing is retried.
class OpenLoad {
 public:
  struct Write {
    ring::Key key;
    Instant began;
    std::optional<Instant> ended{};
    std::optional<Error> error{};

    bool is_done() const { return ended && !error; }
  };

  struct Config {
    std::vector<HostIndex> hosts;  ///< are asked in turn
    std::size_t value_bytes{};
    Duration timeout{};
    bool atomic{};
    bool reads{};                 ///< the keys are only read
    bool mixed{};                 ///< each kind of read and write is sent in turn
    std::size_t keys = SIZE_MAX;  ///< are used in turn
  };

  OpenLoad(World& world, Config config) : world_(world), config_(std::move(config)), random_(world.random().fork()) {}

  /// Runs the world for so long.
  void offer(std::uint64_t per_second, Duration length);
  /// Runs the world until all writes are answered, or their time is long over.
  void drain();
  /// Reads the write's key, at all replicas if it is a plain one. Returns nothing if that fails.
  std::optional<bool> exists(const Write& write);

  const std::deque<Write>& writes() const { return writes_; }
  Config& config() { return config_; }

 private:
  port::ClientRequest read_of(const ring::Key& key, QuorumLevel r) const;
  port::ClientRequest next_request(const ring::Key& key, Bytes value) const;
  void begin();

  World& world_;
  Config config_;
  Random random_;
  std::deque<Write> writes_;
  std::size_t waiting_{};
};

}  // namespace starling::sim
