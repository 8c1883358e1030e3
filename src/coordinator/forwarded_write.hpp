#pragma once

#include <optional>

#include "coordinator/write.hpp"
#include "coordinator/write_set.hpp"

namespace starling::coordinator {

/// A client's write at a node that is no replica of its key: handed to one that is, and the answer
/// handed back. Another replica is tried only after the first has said that nothing happened: a
/// write that was sent and not answered may have been carried out, and a second attempt would make
/// a second sibling of it (riak_kv #1046).
///
/// If that replica hangs, the write is abandoned here and retried under its request id, which makes both one write.
///
/// A replica with a slow disk forwards its writes too, and coordinates only those that no faster replica takes.
class ForwardedWrite {
 public:
  ForwardedWrite(Requester client, Write write) : client_(client), write_(std::move(write)) {}

  /// To whom the ring names now; may be called again while no replica has been asked to carry it out.
  Progress begin(Step& step);
  Progress on_message(NodeId from, wire::ForwardReply reply, Step& step);
  Progress on_peer_lost(NodeId peer, Step& step);
  Progress on_late(Step& step);
  void on_deadline(Step& step);

  /// After Progress::next_stage: whether the write is to be retried, or else to be coordinated by this node.
  bool is_abandoned() const { return bool(target_); }
  bool is_ours(const Step& step) const;
  Requester requester() const { return client_; }
  Write take_write() { return std::move(write_); }

 private:
  /// Sends it to the next replica that is up, or returns `next_stage` if that is this node. Nothing: none is left.
  std::optional<Progress> forward(Step& step);
  bool may_retry(const Step& step) const;
  Progress settle_refusal(Error error, Step& step);

  Requester client_;
  Write write_;
  std::optional<ReplicaSet> replicas_;
  std::uint32_t next_{};  ///< the place from which on no replica was tried yet
  NodeId target_;         ///< zero: no replica has it
  bool met_overload_{};
  bool rings_differ_{};   ///< a replica refused because it goes by another ring
};

}  // namespace starling::coordinator
