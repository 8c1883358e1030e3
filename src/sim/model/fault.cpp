#include "sim/model/fault.hpp"

#include <fmt/format.h>

namespace starling::sim {

std::string_view name_of(FaultKind kind) {
  switch (kind) {
    case FaultKind::delay: return "delay";
    case FaultKind::loss: return "loss";
    case FaultKind::duplication: return "duplication";
    case FaultKind::reordering: return "reordering";
    case FaultKind::corruption: return "corruption";
    case FaultKind::clogged_link: return "clogged_link";
    case FaultKind::slow_link: return "slow_link";
    case FaultKind::narrow_link: return "narrow_link";
    case FaultKind::partition: return "partition";
    case FaultKind::isolation: return "isolation";
    case FaultKind::one_way_partition: return "one_way_partition";
    case FaultKind::broken_connections: return "broken_connections";
    case FaultKind::forgotten_connections: return "forgotten_connections";
    case FaultKind::slow_disk: return "slow_disk";
    case FaultKind::stalled_disk: return "stalled_disk";
    case FaultKind::failing_disk: return "failing_disk";
    case FaultKind::full_disk: return "full_disk";
    case FaultKind::unreadable_disk: return "unreadable_disk";
    case FaultKind::corrupt_block: return "corrupt_block";
    case FaultKind::unreadable_block: return "unreadable_block";
    case FaultKind::lost_file: return "lost_file";
    case FaultKind::kill: return "kill";
    case FaultKind::restart: return "restart";
    case FaultKind::blackout: return "blackout";
    case FaultKind::freeze: return "freeze";
    case FaultKind::move: return "move";
    case FaultKind::wipe: return "wipe";
    case FaultKind::restore: return "restore";
    case FaultKind::clone: return "clone";
    case FaultKind::drift: return "drift";
    case FaultKind::wall_jump: return "wall_jump";
    case FaultKind::upgrade: return "upgrade";
    case FaultKind::join: return "join";
    case FaultKind::leave: return "leave";
    case FaultKind::remove: return "remove";
    case FaultKind::replace: return "replace";
    case FaultKind::abort_change: return "abort_change";
    case FaultKind::ambush: return "ambush";
    case FaultKind::replica_count: return "replica_count";
    case FaultKind::site_cut: return "site_cut";
    case FaultKind::long_site_link: return "long_site_link";
    case FaultKind::narrow_site_link: return "narrow_site_link";
    case FaultKind::site_loss: return "site_loss";
    case FaultKind::site_rollback: return "site_rollback";
    case FaultKind::suspension: return "suspension";
    case FaultKind::promotion: return "promotion";
    case FaultKind::site_clock: return "site_clock";
    case FaultKind::full_site: return "full_site";
    case FaultKind::relinking: return "relinking";
    case FaultKind::wrong_answers: return "wrong_answers";
  }
  return "";
}

std::string line_of(const Fault& fault) {
  const auto seconds = [](Instant at) { return std::chrono::duration<double>(at.since_start).count(); };
  return fmt::format("{:9.4f} s  {}: {}; {:.4f} s: {}", seconds(fault.begins), name_of(fault.kind), fault.what,
                     seconds(fault.ends), fault.mended);
}

}  // namespace starling::sim
