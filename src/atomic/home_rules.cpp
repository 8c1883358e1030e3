#include "atomic/home_rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "base/printable.hpp"

namespace starling::atomic {

namespace {

std::string keys_of_bucket(const ring::Key& key) {
  return key.bucket().empty() ? "the atomic keys of the default bucket"
                              : fmt::format("the atomic keys of bucket '{}'", printable(key.bucket()));
}

}  // namespace

bool is_copy(const ring::Key& key, const ring::Ring& ring) {
  const ring::Homes& homes = ring.policy().sites.homes;
  return homes.is_shared() && homes.of(key.bucket()).is_elsewhere(ring.cluster()) && !planted(Bug::copy_expires_itself);
}

bool home_allows(const ring::Key& key, const Operation& operation, const ring::Ring& ring) {
  if (operation.kind != Operation::Kind::copy)
    return !is_write(operation) || is_at_home(key, ring) || planted(Bug::copy_site_writes);
  const ring::Home& home = ring.policy().sites.homes.of(key.bucket());
  return home.is_elsewhere(ring.cluster()) && home.stamp() == operation.home;
}

Error not_home(const ring::Key& key, const ring::Ring& ring) {
  const ring::Sites& sites = ring.policy().sites;
  const ClusterId site = sites.homes.of(key.bucket()).site;
  const std::string keys = keys_of_bucket(key);
  if (is_at_home(key, ring)) return {ErrorCode::not_home, keys + " have their home here, and take no copies"};
  if (site == ring.cluster()) return home_is_moving(key);
  return {ErrorCode::not_home,
          fmt::format("{} have their home at site {}: write there, or move the home here with 'kvcli link promote'",
                      keys, sites.name_of(site))};
}

Error home_is_moving(const ring::Key& key) {
  return {ErrorCode::not_home, keys_of_bucket(key) +
                                   " are moving to another site: write there in a moment. A move that is interrupted "
                                   "finishes or is undone within a minute"};
}

std::uint64_t version_above_former_homes(const ring::Key& key, const ring::Ring& ring, const ClusterTime& time) {
  const ring::Homes& homes = ring.policy().sites.homes;
  if ((homes.others.term == 0 && homes.version_floor == 0) || planted(Bug::version_ignores_term)) return 0;
  const std::uint64_t lead_ms = homes.of(key.bucket()).failovers * ring::lead_per_failover_ms;
  if (lead_ms == 0 && homes.version_floor == 0) return 0;
  return initial_version(homes.version_floor + 1, {.earliest = {time.earliest.unix_ms + lead_ms}});
}

std::uint64_t version_lead_ms(const ring::Ring& ring, WallTime now) {
  const ring::Homes& homes = ring.policy().sites.homes;
  const std::uint64_t floor_ms = homes.version_floor / wire::atomic_version_at(1);
  const bool is_floor_ahead = now.unix_ms != 0 && floor_ms > now.unix_ms;
  return std::max(homes.longest_lead_ms(), is_floor_ahead ? floor_ms - now.unix_ms : 0);
}

bool may_be_overtaken(const Register& state, const Operation& copy, std::uint64_t age_ms, const ClusterTime& time) {
  ensure(time.latest.has_value(), "receipts are dated by the cluster's time");
  // Versions order two values. An absent key has no version, so only the time orders it against a value.
  const bool is_no_older = state.value ? copy.version_min >= state.version : copy.removes();
  if (is_no_older || planted(Bug::late_copy_applied)) return false;
  // A state that was stored before the request was also read before it. A puller's session orders its own copies.
  return std::ranges::any_of(state.receipts.sessions.entries, [&](const Receipt& receipt) {
    return receipt.session != copy.session && receipt.applied_ms + age_ms >= time.latest->unix_ms;
  });
}

}  // namespace starling::atomic
