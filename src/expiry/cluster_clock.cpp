#include "expiry/cluster_clock.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "base/planted.hpp"
#include "base/words.hpp"

namespace starling::expiry {
namespace {

constexpr std::size_t clocks_max = 5;
constexpr std::int64_t clock_tolerance_ms = 1000;
/// A larger jump of a local clock leaves the samples usable, but so wide that they are taken again where possible.
constexpr std::int64_t clock_jump_ms = 50;
/// Two good clocks drift apart by at most one part in this many.
constexpr std::int64_t drift_divisor = 5000;
constexpr Duration clock_probe_pause = 1s;

/// Clamps absurd readings, so that sums cannot overflow.
std::int64_t signed_ms(std::uint64_t unix_ms) {
  return static_cast<std::int64_t>(std::min(unix_ms, std::uint64_t{1} << 47));
}

std::string offset_in_words(std::int64_t ms) {
  const std::chrono::milliseconds size(std::min<std::int64_t>(std::abs(ms), Duration::max() / 1ms));
  return fmt::format("{} {}", in_words(size), ms > 0 ? "ahead of" : "behind");
}

}  // namespace

ClusterClock::Interval ClusterClock::elapsed(Instant since, WallTime since_wall, Instant now) const {
  const std::int64_t by_wall = signed_ms(wall_.unix_ms) - signed_ms(since_wall.unix_ms);
  return {std::min<std::int64_t>(by_wall, (now - since) / 1ms),
          std::max<std::int64_t>(by_wall, std::chrono::ceil<std::chrono::milliseconds>(now - since).count())};
}

ClusterClock::Interval ClusterClock::project(const Sample& sample, Instant now) const {
  const Interval age = elapsed(sample.taken, sample.taken_wall, now);
  return {sample.clock.low + std::max<std::int64_t>(age.low - age.low / drift_divisor, 0),
          sample.clock.high + age.high + age.high / drift_divisor};
}

bool ClusterClock::is_usable(const Sample& sample, Instant now) const {
  return elapsed(sample.taken, sample.taken_wall, now).width() <= clock_tolerance_ms;
}

std::optional<ClusterClock::Interval> ClusterClock::agreed_time(Instant now) const {
  const auto others = std::ranges::count_if(samples_, [&](const Sample& sample) { return is_usable(sample, now); });
  if (others < 2 || !time_.latest) return std::nullopt;
  const Interval bounds{signed_ms(time_.earliest.unix_ms), signed_ms(time_.latest->unix_ms)};
  return bounds.width() <= clock_tolerance_ms ? std::optional(bounds) : std::nullopt;
}

void ClusterClock::update(WallTime wall, const port::View& view, port::Outbox& out) {
  const WallTime before = std::exchange(wall_, wall);
  const Interval passed = elapsed(std::exchange(updated_, view.now), before, view.now);
  if (passed.width() > clock_tolerance_ms) {
    probed_.clear();
  } else if (passed.width() > clock_jump_ms + passed.high / 3) {  // less may be a timer that drifts
    probed_.clear();
    resampled_until_ = view.now + clock_probe_pause;
    std::erase_if(samples_, [&](const Sample& sample) { return can_probe(sample.node, view); });
  }
  outdated_ = false;
  std::array<std::int64_t, clocks_max> lows{signed_ms(wall.unix_ms)};
  std::array highs = lows;
  std::size_t clocks = 1;
  for (const Sample& sample : samples_) {
    if (clocks == clocks_max) break;
    if (!is_usable(sample, view.now)) continue;
    const Interval clock = project(sample, view.now);
    lows[clocks] = clock.low;
    highs[clocks++] = clock.high;
  }
  std::ranges::sort(std::span(lows).first(clocks), std::greater{});
  std::ranges::sort(std::span(highs).first(clocks));
  // More than half of the clocks have reached the first bound, and more than half have not passed the second.
  const Interval bounds{lows[clocks / 2], highs[clocks / 2]};
  time_ = {{static_cast<std::uint64_t>(bounds.low)}, WallTime{static_cast<std::uint64_t>(bounds.high)}};

  if (clocks < 3) probe_next(2 * clocks_max, view, out);
  if (clocks == 1 && view.ring.voters() != std::vector{self_}) time_ = {};
  // If two clocks disagree, waiting for a third is better than giving values the longer life.
  const bool may_differ_by_jump = view.now < resampled_until_ && lows[0] - highs[0] > clock_jump_ms;
  if (clocks == 2 && (bounds.width() > clock_tolerance_ms || may_differ_by_jump) &&
      std::ranges::count_if(view.ring.members(), [&](const auto& member) { return can_probe(member.id, view); }) > 1)
    time_.latest.reset();
  if (planted(Bug::expired_by_own_clock)) time_.earliest = wall;
  if (planted(Bug::deadline_by_own_clock)) time_.latest = wall;
}

bool ClusterClock::can_probe(NodeId node, const port::View& view) const {
  return node != self_ && view.peers.reachable(node) && view.peers.supports(node, ring::Feature::clock_probes);
}

void ClusterClock::probe(NodeId node, Instant now, port::Outbox& out) {
  const auto [last, first_time] = probed_.try_emplace(node, now);
  if (!first_time && now < last->second + clock_probe_pause) return;
  last->second = now;
  out.send(node, wire::ClockProbe{boot_nonce_, now.since_start, wall_.unix_ms});
}

void ClusterClock::probe_next(std::size_t count, const port::View& view, port::Outbox& out) {
  const auto members = view.ring.members();
  for (std::size_t i = 0; i < members.size() && count > 0; ++i) {
    const NodeId node = members[(turn_ % members.size() + i) % members.size()].id;
    if (!can_probe(node, view)) continue;
    probe(node, view.now, out);
    --count;
  }
}

void ClusterClock::probe_all(const port::View& view, port::Outbox& out) { probe_next(ring::members_max, view, out); }

void ClusterClock::tick(const port::View& view, port::Outbox& out) {
  // A wrong clock that cannot be read again would count for ever, also after its correction, and help a second one win.
  const auto agreed = agreed_time(view.now);
  std::erase_if(samples_, [&](const Sample& sample) {
    const bool is_wrong = agreed && std::abs(project(sample, view.now).offset_from(*agreed)) > clock_tolerance_ms;
    return view.ring.find(sample.node) == nullptr || (is_wrong && !view.peers.reachable(sample.node));
  });
  std::erase_if(probed_, [&](const auto& entry) { return view.now >= entry.second + clock_probe_pause; });
  const auto members = view.ring.members();
  for (std::size_t tried = 0; tried < members.size(); ++tried)
    if (const NodeId node = members[++turn_ % members.size()].id; can_probe(node, view))
      return probe(node, view.now, out);
}

void ClusterClock::on_connected(NodeId node) {
  probed_.erase(node);
  outdated_ = true;
}

void ClusterClock::on_message(NodeId from, const wire::ClockReply& reply, const port::View& view) {
  const Instant sent{reply.probe.sent};
  if (reply.probe.boot_nonce != boot_nonce_ || sent > view.now || from == self_ || !view.ring.find(from)) return;
  const Interval round_trip = elapsed(sent, {reply.probe.sent_unix_ms}, view.now);
  if (std::max(round_trip.high, round_trip.width()) > clock_tolerance_ms) return;
  const std::int64_t read = signed_ms(reply.unix_ms);
  Sample sample{from, {read, read + round_trip.high}, view.now, wall_};
  if (const auto old = std::ranges::find(samples_, from, &Sample::node); old != samples_.end()) {
    // A slow reply says less than an earlier one that it confirms.
    const Interval known = project(*old, view.now);
    if (is_usable(*old, view.now) && known.width() < round_trip.high && known.high >= sample.clock.low &&
        known.low <= sample.clock.high)
      sample = *old;
    samples_.erase(old);
  }
  samples_.insert(samples_.begin(), sample);
  outdated_ = true;
}

std::vector<port::Problem> ClusterClock::problems(const port::View& view,
                                                  const std::function<std::string(NodeId)>& name_of) const {
  if (!time_.latest) return {};
  const Interval own{signed_ms(wall_.unix_ms), signed_ms(wall_.unix_ms)};
  std::vector<std::pair<NodeId, Interval>> clocks{{self_, own}};
  for (const Sample& sample : samples_)
    if (is_usable(sample, view.now)) clocks.emplace_back(sample.node, project(sample, view.now));

  const auto agreed = agreed_time(view.now);
  const bool has_majority = agreed.has_value();
  const Interval reference = agreed.value_or(own);
  std::vector<port::Problem> found;
  for (const auto& [node, clock] : clocks) {
    const std::int64_t offset = clock.offset_from(reference);
    if (std::abs(offset) <= clock_tolerance_ms || !view.peers.reachable(node)) continue;
    const std::string effect = has_majority
                                   ? "the other members' clocks. Expiry ignores it, but tolerates no second one"
                                   : fmt::format("that of {}. Values may expire that much late", name_of(self_));
    found.push_back({fmt::format("the clock of {} is {} {}", name_of(node), offset_in_words(offset), effect),
                     "correct the wrong clock, and keep all nodes synchronised by NTP ('timedatectl')"});
  }
  return found;
}

}  // namespace starling::expiry
