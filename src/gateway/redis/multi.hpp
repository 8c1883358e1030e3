#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <vector>

#include "gateway/redis/transaction.hpp"

namespace starling::gateway::redis {

/// The state of WATCH on a connection.
struct Watch {
  std::optional<ring::Key> key{};
  std::optional<std::uint64_t> version{};  ///< as first read
  bool changed{};                          ///< some command has seen another version
  bool failed{};                           ///< a WATCH was answered with an error
};

/// Collects a connection's transaction, from WATCH or MULTI to EXEC, and decides whether it may run.
class Multi {
 public:
  /// The alternative is the command's encoded reply.
  template <class T = void>
  using OrReply = std::expected<T, Bytes>;

  explicit Multi(Connection& connection) : connection_(connection) {}

  /// Takes the keys of WATCH. The pipeline then reads the version.
  OrReply<> add_watch(Operands names);
  void begin() { queue_ = Queue(); }
  /// Returns QUEUED, or an error after which EXEC aborts.
  Bytes enqueue(Invocation invocation);
  /// Makes the EXEC of an open transaction abort.
  void mark_failed();
  /// Returns the transaction for EXEC. Call reset() afterwards.
  OrReply<Transaction> take();
  void reset();

  bool is_open() const { return queue_.has_value(); }
  /// Returns the number of commands whose replies the client awaits from EXEC: none after one was answered with an
  /// error.
  std::size_t queued() const { return queue_ ? queue_->invocations.size() : 0; }
  std::size_t held_bytes() const { return queue_ ? queue_->bytes + queue_->words * sizeof(Invocation) : 0; }

  Watch watch;

 private:
  struct Queue {
    std::vector<Invocation> invocations{};
    std::optional<ring::Key> key{};  ///< the first
    std::size_t bytes{};
    std::size_t words{};
    bool failed{};
    std::string_view key_refusal{};  ///< set if it has failed for its keys
  };

  OrReply<> check_keys(const Invocation& invocation);
  /// Returns why the transaction may not have several keys, or an empty text if it may.
  std::string_view several_keys_refusal() const;

  Connection& connection_;
  std::optional<Queue> queue_;
};

/// Returns the reply of an EXEC that runs none of its commands.
Bytes exec_aborted(std::string_view reason, std::size_t commands);

}  // namespace starling::gateway::redis
