#pragma once

#include <cstdint>
#include <vector>

#include "gateway/tasks/idempotency_record.hpp"
#include "gateway/tasks/task.hpp"
#include "gateway/tasks/write_terms.hpp"

namespace starling::gateway {

/// Returns the hash under which a first attempt is recorded. Until the upgrade is finished, that is where older members
/// look.
std::uint64_t hash_for_new_writes(Task& task, const IdempotencyKey& key);

/// One attempt of a write that has an idempotency key.
///
/// The core applies a write once if each retry says that it is one, and how old the write is. An idempotency key says
/// neither, so the attempts tell each other through a record at a majority of the key's replicas. An attempt
///
/// 1. reads the record, and returns the answer if that has one,
/// 2. writes the record, with the time at which the write was first seen,
/// 3. reads it again: of two concurrent attempts, at least one now sees the other,
/// 4. runs the write, as a retry of that age unless it has seen no other attempt, and
/// 5. stores the answer. If it was alone and is refused, it deletes the record instead. If its condition has failed, it
///    leaves the time of that answer, for an earlier attempt that has yet to write its record.
///
/// No attempt runs before its record is at a majority. So if a read finds no record, none has run before that read
/// began, and the age is never too low. An attempt may stop after any step.
class IdempotentWrite final : public Task::State {
 public:
  /// `done` gets the result for the client, once, and never from within begin().
  IdempotentWrite(Task& task, const IdempotencyKey& key, WriteTerms terms, const Options& options,
                  Then<Outcome&&> done);

  /// Takes steps 1 to 3. Unless they decide the result, calls `write`, which must pass its outcome to end().
  void begin(Then<> write);
  /// Takes step 5.
  void end(Outcome&& outcome);

  /// Returns the options to write with now: the client's, with the write's request id and age.
  Options options() const;
  /// Returns whether another attempt may have run, or may yet run.
  bool is_retry() const { return is_retry_; }
  /// Returns the upload to commit, which may be that of an earlier attempt.
  const Bytes& upload() const { return own_.upload; }

 private:
  using Records = std::vector<IdempotencyRecord>;

  ring::Key record_key_for(std::uint64_t hash) const;
  /// Continues with the key's records, unless they decide the result.
  void read_records(const Then<const Records&>& then);
  bool was_overtaken_by(const IdempotencyRecord& unapplied) const;
  bool answer_from(const Records& records);
  void announce(const Records& earlier);
  void confirm(const Records& present);
  /// Asks the core for an earlier attempt, and writes only if there was none.
  void repeat_or_write();
  void give_up(Error error);

  port::PutRequest record_write(Bytes value) const;
  /// Sends a read or write of the record to a majority. If none answers, a write that has only a request id settles
  /// for its own level, because such writes have always worked without a majority.
  template <class Request>
  void send(Request request, QuorumLevel Request::*level, const Then<port::ClientReply&&>& then);
  /// Returns the period of a write that has no record yet.
  std::uint64_t new_period() const;
  std::uint64_t stated_age_ms() const { return options_.retry_age_ms.value_or(0) + options_.delay_ms; }
  std::uint64_t elapsed_ms() const;
  std::uint64_t age_ms() const;

  Task& task_;
  const IdempotencyKey key_;
  const WriteTerms terms_;
  const Options options_;
  const Then<Outcome&&> done_;
  const Instant began_;
  const std::uint32_t partitions_;
  ring::Key record_key_;
  Then<> write_;
  IdempotencyRecord own_;
  Bytes context_;     ///< of the last read of the record
  ClusterTime time_;  ///< likewise
  Instant read_at_;   ///< when that read began
  QuorumLevel level_{QuorumLevel::Kind::quorum};
  bool is_retry_{};
  bool has_record_ = true;  ///< false in a cluster that is too old to store one
};

/// Returns the error for an attempt that has failed before it could look for earlier ones.
Error error_before_lookup(const IdempotencyKey& key, Error error);

}  // namespace starling::gateway
