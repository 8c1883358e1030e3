#pragma once

#include <optional>

#include "coordinator/write.hpp"
#include "coordinator/write_set.hpp"

namespace starling::coordinator {

/// Joins a key's state from a backup into its replicas. It issues no dot, so later writes and deletes win, it is
/// idempotent, and any node can coordinate it. Unreachable replicas catch up by anti-entropy.
///
/// It also completes the retry of an overwrite or a touch whose earlier attempt took effect.
class JoinRequest {
 public:
  /// Takes the encoded state in `write.value`.
  JoinRequest(port::ClientToken client, Write write) : client_(client), write_(std::move(write)) {}

  Progress begin(Step& step);
  Progress on_storage(Result<storage::Answer> answer, Step& step) { return on_vote(step.self, error_of(answer), step); }
  Progress on_message(NodeId from, const wire::MergeReply& reply, Step& step) {
    return on_vote(from, reply.error, step);
  }
  Progress on_peer_lost(NodeId peer, Step& step);
  Progress on_ring(Step& step) const;
  Progress on_late(Step&) const { return rings_differ_ ? Progress::next_stage : Progress::waiting; }
  void on_deadline(Step& step);

 private:
  static std::optional<Error> error_of(const Result<storage::Answer>& answer) {
    return answer ? std::nullopt : std::optional(answer.error());
  }
  Progress on_vote(NodeId voter, const std::optional<Error>& error, Step& step);

  port::ClientToken client_;
  Write write_;
  std::optional<WriteSet> set_;
  Epoch version_;                 ///< of the partition when the requests were sent
  bool rings_differ_{};           ///< a replica has another ring version: retry with all
  std::optional<Error> refusal_;  ///< the error of a replica that refused
};

}  // namespace starling::coordinator
