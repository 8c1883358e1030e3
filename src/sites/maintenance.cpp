#include "sites/maintenance.hpp"

#include <utility>

#include "base/backoff.hpp"
#include "base/hash.hpp"
#include "sites/homes/discards.hpp"
#include "sites/homes/exchange.hpp"
#include "sites/homes/moves.hpp"

namespace starling::sites {

namespace {

constexpr PartitionId watched_partition{0};
constexpr Duration move_timeout = 30s;
constexpr Duration silence_max = 30s;
constexpr Duration search_interval = 5s;

}  // namespace

void Maintenance::poll() {
  watched_before_ = std::exchange(watched_, {});
  if (!runner_.ring().policy().sites.has_other_site() || !local_.is_puller(watched_partition)) {
    has_discarded_ = false;
    return;
  }
  undo_move();
  close_consumers();
  resumes_.poll();
  look_for_discarded();
}

bool Maintenance::is_stuck(const std::string& subject, std::uint64_t value, Duration period) {
  const auto before = watched_before_.find(subject);
  const bool is_same = before != watched_before_.end() && before->second.value == value;
  const bool is_due = is_same && runner_.now() >= before->second.since + period;
  watched_[subject] = {value, is_same && !is_due ? before->second.since : runner_.now()};
  return is_due;
}

void Maintenance::undo_move() {
  const ring::Homes& present = homes::own_homes(runner_);
  const ClusterId self = runner_.ring().cluster();
  if (!homes::is_moving_at(present, self) || !is_stuck("the homes", hash64(ring::encode(present)), move_timeout))
    return;
  homes::change_homes(runner_, {homes::with_handover(present, {}, self, self), present}, {},
                      [this](const Result<port::PolicyReply>& changed) {
                        if (!changed) return;
                        runner_.out().notice(port::NoticeKind::move_undone, port::Severity::warning, {},
                                             "a move of homes was interrupted, so this site writes its buckets again");
                      });
}

void Maintenance::close_consumers() {
  const ring::Policy& policy = runner_.ring().policy();
  for (const ring::Consumer& consumer : policy.sites.consumers) {
    if (!consumer.suspended) closings_.erase(consumer.name);
    if (!consumer.is_site() || !consumer.suspended || !consumer.is_served() ||
        !policy.allows(ring::Feature::site_records))
      continue;
    const Instant heard_at = local_.progress().heard_at(consumer, watched_partition).value_or(Instant());
    // A site that is partly down opens itself again each time, and both steps take a ring.
    std::uint32_t& closings = closings_[consumer.name];
    if (!is_stuck(consumer.name, (heard_at - Instant()) / 1ms, backoff(silence_max, 1h, closings))) continue;
    ++closings;
    const auto change = ring::policy_change({.kind = ring::SitesChange::Kind::close, .name = consumer.name});
    runner_.request<port::PolicyReply>(port::PolicyRequest{change}, [](const auto&) {});
  }
}

void Maintenance::look_for_discarded() {
  if (runner_.now() < next_search_ || std::exchange(is_searching_, true)) return;
  homes::find_discarded(runner_, [this](const Result<bool>& found) {
    is_searching_ = false;
    next_search_ = runner_.now() + search_interval;
    has_discarded_ = found.value_or(has_discarded_);
  });
}

}  // namespace starling::sites
