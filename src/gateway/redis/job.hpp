#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/slot_table.hpp"
#include "gateway/redis/connection.hpp"

namespace starling::gateway::redis {

/// A command that needs stored data. Submits its operations to the channel, and tracks whether a failure
/// leaves anything changed.
class Job {
 public:
  explicit Job(Connection& connection) : connection_(connection) {}
  virtual ~Job() = default;
  Job(const Job&) = delete;
  Job& operator=(const Job&) = delete;

  /// Queues a result for run(), so that no continuation runs inside the channel.
  void on_result(std::uint64_t tag, Outcome&& outcome) { results_.emplace_back(tag, std::move(outcome)); }
  bool has_results() const { return !results_.empty(); }
  /// Continues as far as possible. Returns the encoded reply once no operation is left.
  std::optional<Bytes> run();
  /// Returns the error reply for a job that ends now: IN_DOUBT if it may have changed a key.
  Bytes error_reply(const Error& error) const;
  std::size_t held_bytes() const { return held_; }

 protected:
  /// Submits further operations. The job ends when there are none.
  virtual void advance() = 0;
  virtual Bytes reply() = 0;

  /// Both call `then` on success, and else fail the job. `writes`: even a read needs the permission to write.
  void submit(const ring::Key& key, wire::AtomicOperation operation, bool writes, Then<Outcome&&> then);
  void submit(op::Scan scan, Then<Outcome&&> then);
  bool may_submit() const;
  bool idle() const { return requests_.size() == 0; }
  /// Charges the node's memory budget. Fails the job and returns false if the budget or the reply limit is exceeded.
  bool hold(std::size_t bytes);
  void release(std::size_t bytes) { held_ -= bytes; }
  /// Ends the job with an error, once the running operations have returned.
  void fail_with(Error error);

  Connection& connection_;

 private:
  struct Request {
    Then<Outcome&&> then;
    bool writes{};
  };

  void complete(const Request& request, Outcome&& outcome);

  SlotTable<Request> requests_{0};
  std::vector<std::pair<std::uint64_t, Outcome>> results_;
  std::optional<Error> failure_;
  std::size_t possible_writes_{};  ///< running, applied or in doubt
  std::size_t held_{};
};

}  // namespace starling::gateway::redis
