#include "admin/exclusion/suspensions.hpp"

#include <algorithm>
#include <utility>

#include "health/judge/links.hpp"
#include "ring/change.hpp"

namespace starling::admin {
namespace {

constexpr Duration lag_under_pressure = 1min;
/// A link that works lags by less than this.
constexpr Duration working_lag_max = 5s;
/// The delay per reachable member with a lower id, so that members seldom compete.
constexpr Duration suspension_stagger = 1s;

void toggle_suspension(const port::LinkStatus& link, ClusterId self, ring::Sites& sites) {
  using Change = ring::SitesChange;
  const Change change{.kind = link.suspended ? Change::Kind::lift : Change::Kind::suspend,
                      .name = link.name,
                      .scope = link.is_consumer() ? Change::Scope::consumer : Change::Scope::link};
  auto changed = ring::apply(sites, change, self);
  ensure(changed.has_value(), "a link of the policy can be suspended");
  sites = *std::move(changed);
}

}  // namespace

void Suspensions::poll(Duration suspend_after, const port::View& view, port::Outbox& out) {
  const ring::Ring& ring = roster_.ring();
  if (ring.policy().sites.empty()) return suspended_since_.clear();
  const std::vector<port::LinkStatus> links = health::judge_links(roster_, view.now);
  watch(links, view.now, out);

  const auto rank = std::ranges::count_if(ring.members(), [&](const ring::Member& member) {
    return member.id < roster_.self && view.peers.reachable(member.id);
  });
  const Duration limit =
      std::max(working_lag_max, exclusions_.is_pressed() ? std::min(suspend_after, lag_under_pressure) : suspend_after);
  const bool is_reclaiming = exclusions_.is_reclaiming(view.now);
  if (is_reclaiming) reaches_.ask(view, out);

  ring::Sites sites = ring.policy().sites;
  for (const port::LinkStatus& link : links) {
    const Duration lag = std::chrono::milliseconds(link.lag_ms.value_or(0));
    bool is_due = false;
    if (!link.suspended) {
      is_due = lag >= (is_reclaiming ? working_lag_max : limit + rank * suspension_stagger);
    } else if (link.state != port::LinkStatus::State::paused && link.partitions_behind == 0) {
      // A suspension lasts longer than the lag, so a slow link cannot cause a stream of rings.
      const Duration suspended_for = view.now - suspended_since_.at(link.title());
      if (lag >= std::min(limit, suspended_for - rank * suspension_stagger)) continue;
      reaches_.ask(view, out);
      is_due = link.partitions_unreported == 0;
    }
    if (is_due) toggle_suspension(link, ring.cluster(), sites);
  }

  if (sites == ring.policy().sites || !exclusions_.can_propose()) return;
  ring::Policy policy = ring.policy();
  policy.sites = std::move(sites);
  votes_.propose(ring::with_policy(ring, std::move(policy)), view.now, out);
}

void Suspensions::watch(const std::vector<port::LinkStatus>& links, Instant now, port::Outbox& out) {
  const auto before = std::exchange(suspended_since_, {});
  for (const port::LinkStatus& link : links) {
    const std::string title = link.title();
    const bool was_suspended = before.contains(title);
    if (link.suspended) suspended_since_[title] = was_suspended ? before.at(title) : now;
    if (link.suspended && !was_suspended) {
      out.notice(port::NoticeKind::link_suspended, port::Severity::warning, {},
                 title + " is suspended: tombstones no longer wait for it");
      early_repair_.hurry(now);
    } else if (was_suspended && !link.suspended) {
      out.notice(port::NoticeKind::link_resumed, port::Severity::info, {}, title + " is no longer suspended");
    }
  }
}

}  // namespace starling::admin
