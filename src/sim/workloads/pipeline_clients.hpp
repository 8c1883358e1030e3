#pragma once

#include <map>
#include <vector>

#include "sim/check/violation.hpp"
#include "sim/workloads/redis_client.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

/// Checks the order of Redis pipelines, under the rule "pipelines".
///
/// Each round writes a chain of new keys in one pipeline. Meanwhile other pipelines read the chain backwards. A reader
/// that finds a key must find every key that was ordered before it. A further pipeline counts on one key.
///
/// The rule "renames" checks RENAME: while a list is renamed, other clients push to it. Every acknowledged item must
/// then be in the source or the target, however the RENAME has ended.
class PipelineClients {
 public:
  /// `promised` is the rule that is checked, and `used` that of the nodes. They differ only to test the check.
  PipelineClients(World& world, std::uint64_t seed, Verdict& verdict, gateway::redis::Settings promised,
                  gateway::redis::Settings used)
      : world_(world), random_(~seed * 71), verdict_(verdict), promised_(promised), used_(used) {}

  void start(Instant until);

  bool renames_unconditionally{};  ///< plants a bug: deletes the source even if it has changed since the copy

 private:
  void write_chain(std::size_t round);
  void read_chain(std::size_t round);
  void count(std::size_t round);
  void rename(std::size_t round);
  void push_to_source(std::size_t round, int item);
  void check_renamed(std::size_t round);
  /// Returns whether the promised rule orders the writes of these two links.
  bool is_ordered(std::size_t earlier, std::size_t later) const;
  void send(std::vector<Bytes> commands, gateway::redis::Settings settings,
            const std::function<void(std::span<const RedisReply>)>& done);

  World& world_;
  Random random_;
  Verdict& verdict_;
  gateway::redis::Settings promised_;
  gateway::redis::Settings used_;
  std::map<std::size_t, std::vector<Bytes>> acknowledged_;  ///< the items pushed, by round
};

}  // namespace starling::sim
