#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "format/redis_buckets.hpp"
#include "gateway/state/gateway.hpp"
#include "redis/lua/script_budget.hpp"

namespace starling::gateway::redis {

struct Settings {
  bool multi_per_key{};     ///< allows MULTI over several keys, which is atomic only per key
  bool pipeline_per_key{};  ///< lets the commands of a pipeline overlap visibly
};

/// The sources of recent scripts, by their SHA-1.
class ScriptCache {
 public:
  /// Returns null if there is none. The pointer is valid until the next add().
  const Bytes* find(BytesView name) const;
  void add(const Bytes& name, BytesView source);

 private:
  std::map<Bytes, Bytes, std::less<>> sources_;
  std::size_t bytes_{};
};

/// What the Redis connections of a node share. Outlives them.
class Server {
 public:
  /// Since the node's start.
  struct Counters {
    std::uint64_t opened{}, closed{};
    std::uint64_t commands{};
    std::uint64_t input_bytes{}, output_bytes{};
    std::uint64_t hits{}, misses{};  ///< of reads
    std::uint64_t unsupported{};
  };
  /// The deadlines among some keys of a database.
  struct Sample {
    std::optional<Instant> taken{};
    std::uint64_t keys{}, expiring{}, ttl_ms_sum{};
  };

  explicit Server(Gateway& of, Settings with = {}) : gateway(of), settings(with) {}

  /// Counts and logs a command's reply if it is a refusal (redis/encoding/refusals.hpp), because some libraries hide
  /// it.
  void inspect_reply(BytesView command, BytesView reply);
  void note_deep_pipeline() { deep_pipeline_at_ = gateway.now(); }
  /// Takes the node's figures, and adds what `status` should say about the last minutes. Call it a few times per
  /// second.
  void update(wire::Usage& node);
  std::uint64_t commands_per_second() const { return commands_per_second_; }

  Gateway& gateway;
  Settings settings;
  /// Fails while the node cannot serve most keys.
  std::function<Result<>()> check_quorums = [] { return Result<>(); };
  std::function<void(const std::string&)> log_warning = [](const std::string&) {};
  wire::Usage usage{};

  Counters counters{};
  std::array<Sample, format::redis_databases> samples{};
  ScriptCache scripts;
  starling::redis::ScriptBudget budget;  ///< for checking scripts, and running those without a key

 private:
  struct Refusals {
    std::uint64_t count{};
    std::optional<Instant> logged_at{};
    std::string warning{};
  };

  std::optional<Instant> deep_pipeline_at_;
  std::map<std::string_view, Refusals> refusals_;  ///< by cause
  Instant rate_since_;
  std::uint64_t commands_before_{};
  std::uint64_t commands_per_second_{};
};

}  // namespace starling::gateway::redis
