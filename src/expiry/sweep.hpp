#pragma once

#include <cstdint>
#include <optional>

#include "coordinator/coordinator.hpp"
#include "expiry/batch.hpp"
#include "expiry/early_repair.hpp"

namespace starling::expiry {

/// Removes expired values from the disks. Each pass searches the partitions of which this node is the first reachable
/// replica, and removes the keys that it finds a batch at a time. It then searches the other partitions, for keys that
/// their first replica lacks. The more keys expire, the sooner the next pass follows.
class Sweep {
 public:
  Sweep(NodeId self, std::uint64_t boot_nonce, port::Tickets& tickets, coordinator::Coordinator& coordinator,
        atomic::Service& atomic, EarlyRepair& early_repair)
      : self_(self),
        tickets_(tickets),
        coordinator_(coordinator),
        atomic_(atomic),
        early_repair_(early_repair),
        batch_(atomic),
        last_request_(boot_nonce >> 1) {}

  void start(const port::View& view, port::Outbox& out);
  /// Reports that the node may issue dots.
  void on_ready() { ready_ = true; }
  /// Ends the searches, so that the node can become idle.
  void on_stop() { stopped_ = true; }
  void on_timer(port::Ticket ticket, const port::View& view, port::Outbox& out);
  /// May move the contents out of the answer to a command of its own.
  void on_stored(port::Ticket ticket, Result<storage::Answer>& answer, const port::View& view, port::Outbox& out);
  void on_message(NodeId from, wire::ExpiryCheck check, const port::View& view, port::Outbox& out);
  void on_message(NodeId from, wire::ExpiryMerge merge, const port::View& view, port::Outbox& out);
  void on_message(NodeId from, const wire::ExpiryReply& reply, const port::View& view, port::Outbox& out);

  /// Returns how many expired keys the last pass could not remove.
  std::uint64_t left() const { return left_; }

 private:
  struct Pass {
    Instant began;
    std::uint64_t removed_before{};
    std::uint64_t found{};
    bool helps{};                                    ///< it has reached the partitions of other first replicas
    std::optional<ring::Key> position{ring::Key{}};  ///< unset after the last partition of either kind
  };

  /// Lets the batch react. Once it has ended, removes the keys that it rejected, and continues the pass.
  void run(const port::View& view, port::Outbox& out, const auto& reaction);
  void search(const port::View& view, port::Outbox& out);
  void end_pass(const port::View& view, port::Outbox& out);
  void wait_until(Instant at, port::Outbox& out);
  std::uint64_t count_removed() const;
  /// Removes a key that the batch has rejected, by a full read and write.
  void remove_singly(const ring::Key& key, const port::View& view, port::Outbox& out);
  bool removes_singly() const;

  NodeId self_;
  port::Tickets& tickets_;
  coordinator::Coordinator& coordinator_;
  atomic::Service& atomic_;
  EarlyRepair& early_repair_;
  Batch batch_;
  std::uint64_t last_request_;
  bool ready_{};
  bool stopped_{};
  std::optional<Pass> pass_;
  port::Ticket awaited_;  ///< the timer or the search
  Instant search_began_;
  std::optional<Instant> next_search_;  ///< set while the batch runs
  Instant last_pass_began_;
  Instant helped_;
  Instant peers_busy_until_;
  std::uint64_t left_{};
};

}  // namespace starling::expiry
