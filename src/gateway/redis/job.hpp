#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/slot_table.hpp"
#include "gateway/redis/connection.hpp"

namespace starling::gateway::redis {

/// The tag of a request whose result nobody needs.
inline constexpr std::uint64_t no_tag = UINT64_MAX;

/// Returns the reply of a command that has failed: IN_DOUBT if it may have changed a key.
Bytes failure_reply(const Error& error, bool may_have_written);
Error reply_too_long(const Connection& connection);

/// A command of several steps, which runs alone on its connection. Submits its operations to the channel, and tracks
/// whether a failure leaves anything changed.
class Job {
 public:
  /// If `method` is set, all operations need its permission instead of their own.
  explicit Job(Connection& connection, const Method* method = nullptr) : connection_(connection), method_(method) {}
  virtual ~Job() = default;
  Job(const Job&) = delete;
  Job& operator=(const Job&) = delete;

  /// Queues a result for run(), so that no continuation runs inside the channel.
  void on_result(std::uint64_t tag, Outcome&& outcome) { results_.emplace_back(tag, std::move(outcome)); }
  bool has_results() const { return !results_.empty(); }
  /// Continues as far as possible. Returns the encoded reply once no operation is left.
  std::optional<Bytes> run();
  /// Returns the error reply for a job that ends now: IN_DOUBT if it may have changed a key.
  virtual Bytes error_reply(const Error& error) { return failure_reply(error, possible_writes_ > 0); }
  bool has_failed() const { return failure_.has_value(); }
  std::size_t held_bytes() const { return held_; }

 protected:
  using Sizes = std::array<wire::BucketSize, databases>;

  /// Submits further operations. The job ends when there are none.
  virtual void advance() = 0;
  virtual Bytes reply() = 0;

  /// These call `then` on success, and else fail the job.
  void submit(const ring::Key& key, wire::AtomicOperation operation, const Then<port::AtomicReply&>& then);
  void submit(op::Scan scan, const Then<port::ScanReply&>& then);
  /// Estimates the size of each database that the caller may see.
  void measure(const Then<const Sizes&>& then);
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

  const Method* method_;
  SlotTable<Request> requests_{0};
  std::vector<std::pair<std::uint64_t, Outcome>> results_;
  std::optional<Error> failure_;
  std::size_t possible_writes_{};  ///< running, applied or in doubt
  std::size_t held_{};
  std::uint32_t steps_done_{};
};

/// Checks a command's words, of which the first is in lower case, and returns its job.
using StartJob = Result<std::unique_ptr<Job>>(Connection& connection, const Words& words);

}  // namespace starling::gateway::redis
