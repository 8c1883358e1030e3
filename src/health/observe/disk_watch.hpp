#pragma once

#include <optional>

#include "port/outbox.hpp"
#include "port/tickets.hpp"

namespace starling::health {

/// Tracks whether the disk is full. While it is, polls storage every second, since an idle node would not notice freed
/// space.
class DiskWatch {
 public:
  /// Starts with the state found at boot.
  void start(bool full, port::Tickets& tickets, Instant now, port::Outbox& out);
  /// Inspects a storage answer. Call for every answer.
  void on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, port::Tickets& tickets, Instant now,
                 port::Outbox& out);
  void on_timer(port::Ticket ticket, port::Tickets& tickets, port::Outbox& out);

  bool full() const { return full_; }
  void set_usage(const wire::Usage& usage) { usage_ = usage; }
  /// Returns the latest measurement, if the driver makes any.
  std::optional<wire::Usage> usage() const;
  /// Returns whether disk or memory is too scarce to keep partitions that have been handed over.
  bool is_short_of_space() const;
  /// Returns whether tombstones, expired keys and hints should no longer wait for a member that is down.
  bool is_pressed_by_garbage() const;

 private:
  void schedule_check(port::Tickets& tickets, Instant now, port::Outbox& out);

  std::optional<wire::Usage> usage_;
  bool full_{};
  port::Ticket timer_;
  port::Ticket check_;
};

/// Returns whether the index has reached 80 % of its capacity.
bool is_index_nearly_full(const wire::Usage& usage);

}  // namespace starling::health
