#pragma once

#include <cstdint>
#include <optional>

#include "port/outbox.hpp"
#include "port/peers.hpp"
#include "port/tickets.hpp"
#include "storage/boot_record.hpp"

namespace starling::health {

/// Knows when the cluster's last complete backup began. Each member saves that and gossips it, so it needs neither a
/// majority nor a new ring. Reports are ordered by a serial number, which lets the next backup correct a wrong clock.
class LastBackup {
 public:
  LastBackup(const storage::BootRecord& boot, port::Tickets& tickets);

  /// Records a backup that a client has completed, and tells the reachable members.
  void on_finished(std::uint64_t age_ms, WallTime wall, const port::View& view, port::Outbox& out);
  /// Saves the report if it is newer than the known one.
  void adopt(const wire::BackupReport& report, port::Outbox& out);
  /// Tells the next member in turn, which may have been away. Call periodically.
  void poll(const port::View& view, port::Outbox& out);

  /// Returns the time since the backup began, or nothing if there was none.
  std::optional<std::uint64_t> age_ms(WallTime wall, const port::View& view) const;

 private:
  void tell(NodeId node, const port::View& view, port::Outbox& out) const;

  NodeId self_;
  port::Tickets& tickets_;
  wire::BackupReport known_;
  std::uint64_t turn_ = self_.value;
};

}  // namespace starling::health
