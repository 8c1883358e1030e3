#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "gateway/redis/commands.hpp"
#include "gateway/redis/job.hpp"

namespace starling::gateway::redis {

/// The state of WATCH on a connection.
struct Watch {
  std::optional<ring::Key> key{};
  std::optional<std::uint64_t> version{};  ///< as first read
  bool changed{};                          ///< some command has seen another version
  bool failed{};                           ///< a WATCH was answered with an error
};

/// Runs one command, or the commands between MULTI and EXEC, atomically per key: reads the key, applies all its edits,
/// and writes it if its version is unchanged. Starts over with a key if another write came first.
class Transaction final : public Job {
 public:
  /// With `exec` the reply is an array, or null if the watched key has changed.
  Transaction(Connection& connection, std::vector<Invocation> invocations, Watch& watch, bool exec);

  /// Returns the number of different keys; for EXEC that includes the watched one.
  std::size_t key_count() const { return updates_.size(); }

 private:
  /// The part of a command that concerns one key.
  struct Step {
    ring::Key key;
    Edit edit;
    bool writes{};
    Reply reply{};
  };
  /// All steps of one key, in order.
  struct Update {
    std::span<Step*> steps;
    std::size_t reply_bytes{};
    int attempts{};
    std::uint64_t begun_ms{};
  };

  /// Appends a command's steps and returns their number.
  Result<std::size_t> add_steps(const Invocation& invocation);
  void group_by_key();
  void advance() override;
  void send(Update& update, wire::AtomicOperation operation);
  void on_state(Update& update, wire::AtomicResult&& state);
  void apply_edits(Update& update, Entry entry);
  Bytes reply() override;
  void combine(const Command& command, std::span<Step> steps, Bytes& out) const;

  std::vector<Invocation> invocations_;
  std::vector<Result<std::size_t>> step_counts_;  ///< of each invocation
  std::vector<Step> steps_;
  std::vector<Step*> by_key_;
  std::vector<Update> updates_;
  std::size_t started_{};
  Watch& watch_;
  bool exec_;
  bool aborted_{};
};

}  // namespace starling::gateway::redis
