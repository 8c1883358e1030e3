#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "atomic/service.hpp"
#include "port/step.hpp"

namespace starling::expiry {

/// A replica's part in the batches of all nodes, its own included (batch.hpp).
class Replica {
 public:
  explicit Replica(atomic::Service& atomic) : atomic_(atomic) {}

  void on_message(NodeId from, wire::ExpiryCheck check, port::Step& step);
  void on_message(NodeId from, wire::ExpiryMerge merge, port::Step& step);
  /// Stores the writes. If storage answers the returned ticket, `from` gets a reply.
  port::Ticket write(NodeId from, wire::RequestId request, std::uint64_t round, storage::RemoveExpired writes,
                     port::Step& step);
  void on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, port::Step& step);
  void on_timer(port::Ticket ticket, port::Step& step);
  /// Returns the replies that are addressed to this node.
  std::vector<wire::ExpiryReply> take_own_replies() { return std::exchange(own_replies_, {}); }

 private:
  struct Work {
    NodeId from;
    wire::ExpiryReply reply;
    std::uint64_t round{};
    Instant began;
    std::vector<std::size_t> unpromised{};                       ///< of a check: indexes of keys
    std::vector<std::pair<std::size_t, Token>> atomic_writes{};  ///< with their indexes
  };

  /// Replies once the promises are durable.
  void finish_check(Work work, port::Step& step);
  void send(NodeId to, wire::ExpiryReply reply, port::Step& step);

  atomic::Service& atomic_;
  std::map<std::uint64_t, Work> waiting_;  ///< by the ticket of a command or a timer
  std::vector<wire::ExpiryReply> own_replies_;
};

}  // namespace starling::expiry
