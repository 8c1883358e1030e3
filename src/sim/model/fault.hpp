#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.hpp"
#include "sim/model/links.hpp"

namespace starling::sim {

class World;

enum class FaultKind : std::uint8_t {
  // the network
  delay,
  loss,
  duplication,
  reordering,
  corruption,
  clogged_link,
  slow_link,
  narrow_link,
  partition,
  isolation,
  one_way_partition,
  broken_connections,
  forgotten_connections,
  // disks
  slow_disk,
  stalled_disk,
  failing_disk,
  full_disk,
  unreadable_disk,
  corrupt_block,
  unreadable_block,
  lost_file,
  // processes
  kill,
  restart,
  blackout,
  freeze,
  move,
  wipe,
  restore,
  clone,
  // clocks
  drift,
  wall_jump,
  // releases
  upgrade,
  // an operator's orders, and what goes wrong just then
  join,
  leave,
  remove,
  replace,
  abort_change,
  ambush,
  replica_count,
  // linked sites
  site_cut,
  long_site_link,
  narrow_site_link,
  site_loss,
  site_rollback,
  suspension,
  promotion,
  site_clock,
  full_site,
  relinking,
  wrong_answers,
};
/// The number of kinds that happen within one cluster.
inline constexpr std::size_t fault_kinds = static_cast<std::size_t>(FaultKind::replica_count) + 1;

std::string_view name_of(FaultKind kind);  ///< "one_way_partition"

/// Something that goes wrong and is put right again. Its two halves belong together: a run does
/// both of them or neither.
struct Fault {
  FaultKind kind{};
  Instant begins;
  Instant ends;
  std::string what;    ///< "n2 is killed"
  std::string mended;  ///< "n2 starts"
  std::function<void(World&)> begin;
  std::function<void(World&)> end;
  SiteIndex site{};  ///< whose world they get
  std::size_t subject{};                 ///< the host that was drawn for it, or the other site of a link
  std::vector<std::uint64_t> choices{};  ///< all else that was drawn (faults/choices.hpp)
};

/// A line for a person: when, which kind, what, and until when.
std::string line_of(const Fault& fault);

}  // namespace starling::sim
