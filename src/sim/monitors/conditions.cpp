#include "sim/monitors/conditions.hpp"

#include <algorithm>
#include <ranges>

namespace starling::sim {

namespace {

/// A request takes up to a dozen messages, one after the other.
constexpr Duration delay_max = 50ms;
/// A node probes one member's clock per second.
constexpr Duration clocks_heard_within = 10s;
/// A node ignores a slower probe of a clock.
constexpr Duration probe_max = 1s;

std::pair<HostIndex, HostIndex> in_order(HostIndex a, HostIndex b) { return std::minmax(a, b); }

Duration longest_delay(const Weather& weather) { return weather.delay_min + weather.delay_spread + weather.late_max; }

}  // namespace

Conditions::Seen& Conditions::machine(HostIndex host) {
  if (host >= machines_.size()) machines_.resize(host + 1);
  return machines_[host];
}

void Conditions::watch() {
  for (HostIndex index = 0; index < world_.hosts(); ++index) {
    Host& host = world_.host(index);
    machine(index).unread.see({}, world_.now());
    host.disk().on_committed = [this, index, first = std::move(host.disk().on_committed)](const auto& command,
                                                                                          const auto& answer) {
      first(command, answer);
      on_committed(index, command, answer);
    };
    host.on_started = [this, index, first = std::move(host.on_started)](const auto& boot) {
      first(boot);
      on_started(index);
    };
  }
}

void Conditions::poll() {
  founded_ = std::min(founded_, world_.now());
  poll_machines();
  poll_network();
  poll_admissions();
  poll_clocks();
  poll_uncertainty();
  poll_calm();
  polled_ = world_.now();
}

void Conditions::poll_machines() {
  const Instant now = world_.now();
  bool upgraded = true;
  std::uint64_t widened_reads = 0;
  Epoch newest_move = newest_move_.state().value_or(Epoch{});
  for (HostIndex index = 0; index < world_.hosts(); ++index) {
    Host& host = world_.host(index);
    Seen& seen = machine(index);
    seen.condition.see(condition_of(index), now);
    const Ailment ailment = host.disk().ailment();
    seen.is_quick.see(host.disk().speed() == DiskSpeed{} && !host.disk().stalled(), now);
    seen.has_space.see(ailment == Ailment::none, now);
    // A frozen process handles its disk's answers when it resumes.
    const bool works = ailment == Ailment::none || ailment == Ailment::full;
    // A write that has failed during a stall is answered when the stall ends.
    const bool may_hold_error = host.disk().stalled() && host.disk().is_writing() && seen.disk_works.state() == false;
    seen.disk_works.see(works && !may_hold_error && !host.frozen() && !host.disk().may_be_damaged(), now);
    seen.clock_is_right.see(host.clock().offset() == 0s, now);
    // Gossip spreads a freeze, but only a node's own report tells of its disk. A clog delays it and breaks nothing.
    const bool must_report = host.disk().stalled() && !host.frozen();
    for (HostIndex other = 0; other < world_.hosts(); ++other)
      seen.informs[other].see(!must_report || !world_.network().links().clogged(index, other), now);
    upgraded &= !host.ready() || host.policy()->allows(ring::Feature::policy);
    widened_reads += host.noticed(port::NoticeKind::read_widened);
    running_[host.id()];
    const ring::Ring* ring = ring_of(index);
    if (!ring || (!seen.rings.empty() && seen.rings.back().second.epoch() == ring->epoch())) continue;
    seen.rings.emplace_back(now, *ring);
    if (ring->policy().secret) knew_secret_.insert(host.id());
    for (std::uint32_t partition = 0; partition < ring->partitions(); ++partition)
      newest_move = std::max(newest_move, ring->version({static_cast<std::uint16_t>(partition)}));
  }
  newest_move_.see(newest_move, now);
  upgraded_.see(upgraded, now);
  widened_reads_.see(widened_reads, now);
  for (auto& [node, running] : running_) {
    const auto host = host_of(node);
    running.see(host && world_.host(*host).up(), now);
  }
}

void Conditions::poll_network() {
  const Instant now = world_.now();
  const bool fair = !unnoticed_ && longest_delay(world_.network().weather()) <= delay_max;
  bool prompt = fair;
  for (HostIndex host = 0; host < world_.hosts(); ++host) {
    prompt &= !world_.host(host).up() || !(world_.host(host).frozen() || world_.host(host).disk().stalled());
    for (HostIndex other = 0; other < host; ++other) {
      const Way there = way(other, host);
      const Way both = there == way(host, other) ? there : Way::degraded;
      ways_[{other, host}].see(both, now);
      prompt &= both == Way::open;
    }
  }
  fair_.see(fair, now);
  prompt_.see(prompt, now);
}

void Conditions::poll_admissions() {
  const Instant now = world_.now();
  for (HostIndex host = 0; host < world_.hosts(); ++host) {
    bool may_vote = world_.host(host).is_admitted() || !ring_of(host);
    if (!may_vote) {
      const std::vector<NodeId> voters = ring_of(host)->voters();
      const auto helps = [&](NodeId node) {
        const auto other = host_of(node);
        return other && other != host && is(*other, Machine::serving, now) && has_space(*other, now) &&
               are(host, *other, Way::open, now);
      };
      may_vote = 2 * std::ranges::count_if(voters, helps) > std::ssize(voters) - 1;
    }
    machine(host).may_vote.see(may_vote, now);
  }
}

std::vector<HostIndex> Conditions::clocks_heard_by(HostIndex host) const {
  const Instant since = world_.now() - clocks_heard_within;
  const auto answers = [&](HostIndex one) { return is(one, Machine::serving, since) || is(one, Machine::slow, since); };
  std::vector<HostIndex> heard;
  if (!fair(since) || !answers(host)) return heard;
  for (const ring::Member& member : ring_of(host)->members())
    if (const auto other = host_of(member.id);
        other && other != host && answers(*other) && are(host, *other, Way::open, since))
      heard.push_back(*other);
  return heard;
}

std::vector<HostIndex> Conditions::members() const {
  std::vector<HostIndex> members;
  for (HostIndex host = 0; host < world_.hosts(); ++host)
    if (world_.host(host).up() && ring_of(host)) members.push_back(host);
  return members;
}

bool Conditions::is_heard_by_all(HostIndex host) const {
  return std::ranges::all_of(members(), [&](HostIndex other) {
    return other == host || !ring_of(other)->find(world_.host(host).id()) ||
           std::ranges::count(clocks_heard_by(other), host) > 0;
  });
}

void Conditions::add_clock_fault(Exemption kind, Duration error) {
  const auto latest = clocks_.faults | std::views::reverse;
  const auto last = std::ranges::find(latest, kind, &Clocks::Fault::kind);
  if (last != latest.end() && last->until == polled_ && last->error == error)
    last->until = world_.now();
  else
    clocks_.faults.push_back({kind, polled_, world_.now(), error});
}

void Conditions::poll_clocks() {
  const Instant now = world_.now();
  std::size_t wrong = 0;
  Duration error{};
  for (HostIndex host = 0; host < world_.hosts(); ++host) {
    const Clock& clock = world_.host(host).clock();
    Seen& seen = machine(host);
    if (seen.heard_clock_at == unbounded && ring_of(host) && !clocks_heard_by(host).empty()) seen.heard_clock_at = now;
    seen.clock_misleads |= clock.offset() != 0s;
    if (seen.clock_misleads && seen.clock_is_right.has_been(true, now - clocks_heard_within))
      seen.clock_misleads = !is_heard_by_all(host);
    if (!seen.clock_misleads || !world_.host(host).has_run()) continue;
    wrong += clock.ever_drifted() ? 2 : 1;  // a node checks its wall clock against its timer
    error = std::max<Duration>(error, clock.largest_offset());
  }
  const auto is_alone = [&](HostIndex host) { return ring_of(host)->voters().size() == 1; };
  const auto hears_two = [&](HostIndex host) { return clocks_heard_by(host).size() >= 2; };
  const bool outvoted = wrong == 0 || (wrong == 1 && std::ranges::all_of(members(), hears_two));
  outvoted_.see(outvoted, now);
  if (outvoted) return;
  const bool shortens = wrong > 1 || std::ranges::any_of(members(), is_alone);
  add_clock_fault(shortens ? Exemption::wrong_clocks : Exemption::two_clocks, error);
}

/// A node knows another's clock to within the round trip of a probe, and goes by that until a later probe is answered.
void Conditions::poll_uncertainty() {
  const Instant now = world_.now();
  const auto hosts = std::views::iota(HostIndex{0}, world_.hosts());
  timers_are_right_.see(std::ranges::all_of(hosts, [&](HostIndex one) { return world_.host(one).clock().is_right(); }),
                        now);
  const auto update = [&](bool& in_use, const TimedState<bool>& is_good) {
    in_use |= !is_good.has_been(true, polled_);
    if (in_use && is_good.has_been(true, now - clocks_heard_within))
      in_use = !std::ranges::all_of(hosts, [&](HostIndex one) { return is_heard_by_all(one); });
  };
  update(probes_were_slow_, prompt_);
  update(timers_drifted_, timers_are_right_);
  clocks_.uncertainty = 4 * delay_max;  // a round trip when a deadline is set, and one when it is tested
  const Duration error = (probes_were_slow_ ? probe_max - 2 * delay_max : 0s) + (timers_drifted_ ? probe_max : 0s);
  if (error > 0s) add_clock_fault(Exemption::clock_uncertainty, error);
}

void Conditions::poll_calm() {
  const auto is_well = [&](const ring::Member& member) {
    const auto host = host_of(member.id);
    return host && is(*host, Machine::serving, polled_) && has_space(*host, polled_) &&
           machines_.at(*host).unread.has_been({}, polled_);
  };
  const auto sees_all_well = [&](HostIndex host) { return std::ranges::all_of(ring_of(host)->members(), is_well); };
  const std::vector<HostIndex> hosts = members();
  is_calm_.see(prompt(polled_) && nothing_moved(polled_) && !hosts.empty() && std::ranges::all_of(hosts, sees_all_well),
               world_.now());
  if (is_calm_.has_been(true, polled_)) calm_.add(polled_, world_.now());
}

Conditions::Machine Conditions::condition_of(HostIndex index) {
  Host& host = world_.host(index);
  // The first release does not report a slow disk.
  const bool reports_stall = host.disk().stalled() && host.disk().is_writing() && upgraded_.state() == true;
  if (host.up() && (host.frozen() || reports_stall)) return Machine::silent;
  if (host.disk().stalled()) return Machine::degraded;
  const Ailment ailment = host.disk().ailment();
  if (!host.ready() || host.disk().may_be_damaged() || (ailment != Ailment::none && ailment != Ailment::full))
    return Machine::degraded;
  for (HostIndex other = 0; other < world_.hosts(); ++other)
    // Peers may keep their connections to the original of a copy, which has the lower index.
    if (other != index && (other < index || world_.host(other).up()) && world_.host(other).id() == host.id())
      return Machine::degraded;
  return host.disk().speed() == DiskSpeed{} ? Machine::serving : Machine::slow;
}

Conditions::Way Conditions::way(HostIndex from, HostIndex to) {
  const Links& links = world_.network().links();
  if (links.blocked(from, to)) return Way::cut;
  // A node cannot save its peers' addresses on a full disk, so after a move it may find them only through the seeds.
  if (!world_.is_known_to_seeds(from) && !has_space(from, Instant{})) return Way::degraded;
  const bool is_slow =
      links.slowness(from, to) > 0s && links.slowness(from, to) + longest_delay(world_.network().weather()) > delay_max;
  return links.clogged(from, to) || links.narrow_way(from, to) || is_slow ? Way::degraded : Way::open;
}

void Conditions::on_committed(HostIndex host, const storage::Command& command, const Result<storage::Answer>& answer) {
  if (!answer && answer.error().code == ErrorCode::disk_full) machine(host).refuses.see(true, world_.now());
  if (answer && std::holds_alternative<storage::LookForRoom>(command)) machine(host).refuses.see(false, world_.now());
  if (const auto* refuse = std::get_if<storage::RefuseReads>(&command))
    machine(host).unread.see(refuse->partitions, world_.now());
}

void Conditions::on_started(HostIndex host) {
  machine(host).unread.see({}, world_.now());
  machine(host).refuses.see(false, world_.now());
  machine(host).heard_clock_at = unbounded;
  if (!machine(host).condition.state()) return;
  machine(host).condition.disturb(world_.now());
  running_[world_.host(host).id()].disturb(world_.now());
}

void Conditions::on_fault(FaultKind kind) {
  // The first release has no keepalive and relies on the kernel's timeout.
  const bool silences = kind == FaultKind::forgotten_connections || kind == FaultKind::narrow_link;
  for (HostIndex host = 0; host < world_.hosts(); ++host)
    unnoticed_ |= silences && world_.host(host).hello().newest == wire::oldest_version;
  if (kind == FaultKind::wall_jump || kind == FaultKind::site_clock)
    outvoted_.disturb(world_.now() + 2 * delay_max);  // it compares its clock anew
  if (kind != FaultKind::broken_connections && kind != FaultKind::forgotten_connections) return;
  for (auto& [hosts, way] : ways_) way.disturb(world_.now());
  is_calm_.disturb(world_.now() + clocks_heard_within);  // until the nodes have reconnected
}

bool Conditions::is(HostIndex host, Machine condition, Instant since) const {
  return machines_.at(host).condition.has_been(condition, since);
}

bool Conditions::is_known_silent(HostIndex host, HostIndex to, Instant since) const {
  return is(host, Machine::silent, since) && machines_.at(host).informs.at(to).has_been(true, since);
}

bool Conditions::is_dead(NodeId node, Instant since) const {
  return running_.contains(node) && running_.at(node).has_been(false, since);
}

bool Conditions::are(HostIndex a, HostIndex b, Way condition, Instant since) const {
  return a == b ? condition == Way::open : ways_.at(in_order(a, b)).has_been(condition, since);
}

std::vector<const ring::Ring*> Conditions::rings_of(HostIndex host, Instant since) const {
  std::vector<const ring::Ring*> rings;
  for (const auto& [seen_at, ring] : machines_.at(host).rings) {
    if (seen_at <= since) rings.clear();
    rings.push_back(&ring);
  }
  return rings;
}

bool Conditions::has_forgotten_secret(HostIndex host) const {
  return !ring_of(host)->policy().secret && knew_secret_.contains(world_.host(host).id());
}

bool Conditions::reads(HostIndex host, PartitionId partition, Instant since) const {
  const auto& unread = machines_.at(host).unread;
  return std::ranges::count(*unread.state(), partition) == 0 && unread.has_been(*unread.state(), since);
}

std::optional<HostIndex> Conditions::host_of(NodeId node) const {
  std::optional<HostIndex> found;
  for (HostIndex host = 0; host < world_.hosts(); ++host)
    if (world_.host(host).id() == node && (!found || world_.host(host).up())) found = host;
  return found;
}

}  // namespace starling::sim
