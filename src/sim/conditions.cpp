#include "sim/conditions.hpp"

#include <algorithm>

namespace starling::sim {

namespace {

/// How a fault is observable.
enum class Visibility : std::uint8_t {
  by_itself,   ///< in the state of machines, paths or network, while it lasts
  in_moments,  ///< only at the instants when it begins and ends
  nowhere,
};

Visibility shows(FaultKind kind) {
  switch (kind) {
    case FaultKind::delay:
    case FaultKind::loss:
    case FaultKind::duplication:
    case FaultKind::reordering:
    case FaultKind::corruption:
    case FaultKind::clogged_link:
    case FaultKind::slow_link:
    case FaultKind::narrow_link:
    case FaultKind::partition:
    case FaultKind::isolation:
    case FaultKind::one_way_partition:
    case FaultKind::slow_disk:
    case FaultKind::stalled_disk:
    case FaultKind::failing_disk:
    case FaultKind::full_disk:
    case FaultKind::unreadable_disk:
    case FaultKind::corrupt_block:
    case FaultKind::unreadable_block:
    case FaultKind::lost_file:
    case FaultKind::kill:
    case FaultKind::restart:
    case FaultKind::blackout:
    case FaultKind::freeze:
    case FaultKind::move:
    case FaultKind::wipe:
    case FaultKind::restore:
    case FaultKind::drift:
    case FaultKind::wall_jump:
    case FaultKind::upgrade:
    case FaultKind::join:
    case FaultKind::leave:
    case FaultKind::remove:
    case FaultKind::replace:
    case FaultKind::abort_change:
    case FaultKind::ambush: return Visibility::by_itself;
    case FaultKind::broken_connections:
    case FaultKind::forgotten_connections:
    case FaultKind::clone: return Visibility::in_moments;
    default: return Visibility::nowhere;
  }
}

std::pair<HostIndex, HostIndex> in_order(HostIndex a, HostIndex b) { return std::minmax(a, b); }

/// Returns the epoch in which a partition last moved. A change of users excuses no failed request.
Epoch newest_version(const ring::Ring& ring) {
  Epoch newest;
  for (std::uint32_t p = 0; p < ring.partitions(); ++p)
    newest = std::max(newest, ring.version({static_cast<std::uint16_t>(p)}));
  return newest;
}

}  // namespace

Conditions::Seen& Conditions::machine(HostIndex host) {
  if (host >= machines_.size()) machines_.resize(host + 1);
  return machines_[host];
}

void Conditions::watch() {
  for (HostIndex index = 0; index < world_.hosts(); ++index) {
    Host& host = world_.host(index);
    host.disk().on_committed = [this, index, first = std::move(host.disk().on_committed)](const auto& command,
                                                                                          const auto& answer) {
      first(command, answer);
      on_committed(index, command);
    };
    host.on_started = [this, index, first = std::move(host.on_started)](const auto& boot) {
      first(boot);
      on_started(index);
    };
  }
}

void Conditions::poll() {
  const Instant now = world_.now();
  fair_.see(!unnoticed_ && hidden_ == 0 && world_.network().weather() == Weather{}, now);
  std::vector<WallTime> walls(world_.hosts());
  for (HostIndex host = 0; host < world_.hosts(); ++host) walls[host] = world_.host(host).clock().wall();
  const auto [earliest, latest] = std::ranges::minmax(walls);
  clocks_agree_.see(latest.unix_ms - earliest.unix_ms < 60'000, now);
  for (HostIndex host = 0; host < world_.hosts(); ++host) {
    machine(host).condition.see(condition_of(host), now);
    const Ailment ailment = world_.host(host).disk().ailment();
    // A frozen process handles its disk's answers when it resumes.
    const bool works = ailment == Ailment::none || ailment == Ailment::full;
    machine(host).disk_works.see(works && !world_.host(host).frozen(), now);
    const ring::Ring* ring = rings_.ring_of(host);
    machine(host).epoch.see(ring ? newest_version(*ring) : Epoch{}, now);
    for (HostIndex other = 0; other < host; ++other) {
      const Way there = way(other, host);
      ways_[{other, host}].see(there == way(host, other) ? there : Way::degraded, now);
    }
  }
}

Conditions::Machine Conditions::condition_of(HostIndex index) {
  Host& host = world_.host(index);
  if (!host.up() || host.frozen()) return Machine::gone;
  const bool quick = host.disk().speed() == DiskSpeed{} && !host.disk().stalled() && host.clock().is_right();
  if (!host.ready() || !quick || host.disk().may_be_damaged()) return Machine::degraded;
  switch (host.disk().ailment()) {
    case Ailment::none: return Machine::healthy;
    case Ailment::full: return Machine::full;
    case Ailment::failing_writes:
    case Ailment::failing_reads: break;
  }
  return Machine::degraded;
}

Conditions::Way Conditions::way(HostIndex from, HostIndex to) {
  const Links& links = world_.network().links();
  if (links.blocked(from, to)) return Way::cut;
  // Two nodes that both moved may not know each other's address yet.
  const auto has_moved = [this](HostIndex host) { return world_.host(host).peer() != World::address_of(host); };
  if (has_moved(from) && has_moved(to)) return Way::degraded;
  return links.clogged(from, to) || links.narrow_way(from, to) || links.slowness(from, to) != Duration::zero()
             ? Way::degraded
             : Way::open;
}

void Conditions::on_committed(HostIndex host, const storage::Command& command) {
  if (const auto* refuse = std::get_if<storage::RefuseReads>(&command))
    machine(host).unread.see(refuse->partitions, world_.now());
}

void Conditions::on_started(HostIndex host) {
  machine(host).condition.disturb(world_.now());
  machine(host).unread.see({}, world_.now());
}

void Conditions::on_fault(FaultKind kind, bool begins) {
  // The first release has no keepalive and relies on the kernel's timeout.
  const bool silences = kind == FaultKind::forgotten_connections || kind == FaultKind::narrow_link;
  for (HostIndex host = 0; host < world_.hosts(); ++host)
    unnoticed_ |= silences && world_.host(host).hello().newest == wire::oldest_version;
  if (shows(kind) == Visibility::in_moments) fair_.disturb(world_.now());
  if (shows(kind) == Visibility::nowhere) hidden_ += begins ? 1 : -1;
}

void Conditions::on_healed() {
  hidden_ = 0;
  poll();
}

bool Conditions::is(HostIndex host, Machine condition, Instant since) const {
  return machines_.at(host).condition.has_been(condition, since);
}

bool Conditions::are(HostIndex a, HostIndex b, Way condition, Instant since) const {
  return a == b ? condition == Way::open : ways_.at(in_order(a, b)).has_been(condition, since);
}

const ring::Ring* Conditions::ring_of(HostIndex host, Instant since) const {
  const ring::Ring* ring = rings_.ring_of(host);
  return ring && machines_.at(host).epoch.has_been(newest_version(*ring), since) ? ring : nullptr;
}

bool Conditions::reads(HostIndex host, PartitionId partition, Instant since) const {
  const auto& unread = machines_.at(host).unread;
  return std::ranges::find(unread.state(), partition) == unread.state().end() && unread.has_been(unread.state(), since);
}

std::optional<HostIndex> Conditions::host_of(NodeId node) const {
  std::optional<HostIndex> found;
  for (HostIndex host = 0; host < world_.hosts(); ++host) {
    if (world_.host(host).id() != node) continue;
    // A retired host that has run beside its clone disturbs the links just as one in service does.
    const auto competes = [this](HostIndex one) { return world_.in_service(one) || world_.host(one).up(); };
    if (found && competes(*found) && competes(host)) return std::nullopt;
    if (!found || world_.in_service(host)) found = host;
  }
  return found;
}

}  // namespace starling::sim
