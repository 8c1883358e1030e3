#include "ring/sites.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/hash.hpp"
#include "base/host_port.hpp"
#include "ring/policy.hpp"

namespace starling::ring {
namespace {

/// Returns the link or consumer whose `member` has this value, or null.
auto* entry_with(auto& entries, auto member, const auto& value) {
  const auto found = std::ranges::find(entries, value, member);
  return found == entries.end() ? nullptr : &*found;
}

bool is_taken(const Sites& sites, std::string_view name) {
  return sites.find_link(name) != nullptr || sites.find_consumer(name) != nullptr;
}

Result<> name_in_use(std::string_view name) {
  return fail(ErrorCode::invalid, fmt::format("the name '{0}' belongs to another site or consumer: choose another, or "
                                              "run 'kvcli link remove {0}' or 'kvcli feed remove {0}' first",
                                              name));
}

Result<> unknown_link(std::string_view name) {
  return fail(ErrorCode::not_found, fmt::format("there is no such link with '{}'; 'kvcli link list' shows them", name));
}

/// Returns the failovers of the site `self` after a change of its homes that may stem from the failover `heard`.
Failovers with_failover(const Sites& sites, const Homes& next, const Failover& heard, ClusterId self) {
  const Failovers& before = sites.failovers;
  const std::uint64_t count = next.failovers() - sites.homes.failovers();
  // The time of the last of several failovers says nothing about the first.
  const std::uint64_t crossed_ms = count > 1 ? 0 : heard.crossed_ms;
  bool is_failover = false;
  const auto of_bucket = [&](const BucketFailovers& known, const Home& from, const Home& to) {
    const bool is_deposed = from.is_open_at(self) && to.site != self;  // it had not stopped writing
    if (!is_deposed && (count == 0 || from == to)) return known;
    is_failover = true;
    BucketFailovers after = to.site == self ? BucketFailovers() : known;
    after.last = {crossed_ms, heard.noticed_ms};
    if (!is_deposed) return after;
    const bool has_crossed = heard.crossed_ms > from.term;  // since the last failover
    return BucketFailovers{after.last, after.last, std::max(heard.crossed_ms, known.last.crossed_ms),
                           has_crossed ? heard.crossed_ms + from.failovers * lead_per_failover_ms : 0};
  };
  Failovers after{crossed_ms, of_bucket(before.others, sites.homes.others, next.others)};
  for (const Homes* homes : {&sites.homes, &next})
    for (const auto& [bucket, home] : homes->buckets)
      if (const BucketFailovers one = of_bucket(before.of(bucket), sites.homes.of(bucket), next.of(bucket));
          one != after.others)
        after.buckets[hash64(bucket)] = one;
  return is_failover ? after : before;
}

Result<> set_homes(Sites& sites, const SitesChange& change, ClusterId self) {
  auto homes = ring::apply(sites.homes, change.homes);
  if (!homes) return std::unexpected(std::move(homes.error()));
  if (change.failover && sites.homes.is_shared())
    sites.failovers = with_failover(sites, *homes, *change.failover, self);
  sites.homes = *std::move(homes);
  return {};
}

Result<> set_endpoint(Sites& sites, const SitesChange& change) {
  Link* link = entry_with(sites.links, &Link::name, change.name);
  if (link == nullptr) return unknown_link(change.name);
  if (!change.addresses.empty()) link->addresses = change.addresses;
  if (!change.login.empty()) link->login = change.login;
  if (!change.members.empty()) link->members = change.members;
  return {};
}

Result<> add_link(Sites& sites, const SitesChange& change, ClusterId self) {
  Link* link = entry_with(sites.links, &Link::cluster, change.cluster);
  if (link != nullptr && link->name != change.name)
    return fail(ErrorCode::invalid,
                fmt::format("that cluster is linked already, as '{0}': 'kvcli link set {0}' changes the link's "
                            "addresses or login",
                            link->name));
  if (is_taken(sites, change.name) && sites.name_of(change.cluster) != change.name) return name_in_use(change.name);

  if (link == nullptr) link = &sites.links.emplace_back(Link{change.name, change.cluster});
  link->addresses = change.addresses;
  link->login = change.login;
  link->members = change.members;
  if (Consumer* consumer = entry_with(sites.consumers, &Consumer::cluster, change.cluster))
    consumer->name = change.name;
  return set_homes(sites, change, self);
}

std::string name_for_sink(const Sites& sites, const SitesChange& change) {
  if (sites.find_link(change.cluster) != nullptr || sites.find_consumer(change.cluster) != nullptr)
    return sites.name_of(change.cluster);
  std::string by_id = "site-" + to_hex(change.cluster.value);
  for (const std::string& name : {change.name, by_id.substr(0, 9)})
    if (check_site_name(name) && !is_taken(sites, name)) return name;
  return by_id;
}

Result<> add_consumer(Sites& sites, const SitesChange& change) {
  const std::string name = change.cluster == ClusterId() ? change.name : name_for_sink(sites, change);
  Consumer* consumer = entry_with(sites.consumers, &Consumer::name, name);
  if (consumer == nullptr)
    consumer =
        &sites.consumers.emplace_back(Consumer{.name = name, .cluster = change.cluster, .buckets = change.buckets});
  if (consumer->cluster != change.cluster) return name_in_use(name);
  // Its readers rely on the buckets that it has.
  if (!std::ranges::includes(consumer->buckets, change.buckets))
    return fail(ErrorCode::invalid,
                fmt::format("the consumer {} exists with {} buckets, and those cannot change: add a consumer with "
                            "another name, which readers of one bucket can use with their positions",
                            name, consumer->buckets.empty() ? "all" : "other"));
  if (consumer->is_site() || !change.user.empty()) consumer->user = change.user;
  return {};
}

bool selects(const SitesChange& change, const Link& link) {
  return link.name == change.name &&
         (change.scope == SitesChange::Scope::both || change.scope == SitesChange::Scope::link);
}

bool selects(const SitesChange& change, const Consumer& consumer) {
  if (change.scope == SitesChange::Scope::reader && consumer.is_site()) return false;
  return consumer.name == change.name && change.scope != SitesChange::Scope::link;
}

void change_suspension(auto& entry, const SitesChange& change) {
  using Kind = SitesChange::Kind;
  if (change.kind == Kind::defer) {
    if (entry.paused && !entry.resume.is_pending()) entry.resume = {change.resume.id};
    return;
  }
  if (change.kind == Kind::conclude) {
    if (!entry.resume.is_pending() || entry.resume.id != change.resume.id) return;
    entry.resume = {.objection = change.resume.objection};
    entry.paused = !change.resume.objection.empty();
  } else if (change.kind == Kind::pause || change.kind == Kind::resume) {
    entry.resume = {};
    entry.paused = change.kind == Kind::pause;
  }
  entry.suspended = entry.paused || change.kind == Kind::suspend;
}

Result<> set_suspension(Sites& sites, const SitesChange& change) {
  bool found = false;
  const auto update = [&](auto& entry) {
    if (!selects(change, entry)) return;
    found = true;
    change_suspension(entry, change);
  };
  std::ranges::for_each(sites.links, update);
  std::ranges::for_each(sites.consumers, update);
  return found ? Result<>() : unknown_link(change.name);
}

Result<> set_closed(Sites& sites, const SitesChange& change) {
  Consumer* consumer = entry_with(sites.consumers, &Consumer::name, change.name);
  if (consumer == nullptr) return unknown_link(change.name);
  consumer->closed = change.kind == SitesChange::Kind::close;
  return {};
}

Result<> edit_sites(Sites& sites, const SitesChange& change, ClusterId self) {
  using Kind = SitesChange::Kind;
  switch (change.kind) {
    case Kind::add_link: return add_link(sites, change, self);
    case Kind::set_endpoint: return set_endpoint(sites, change);
    case Kind::add_consumer: return add_consumer(sites, change);
    case Kind::set_homes: return set_homes(sites, change, self);
    case Kind::pause:
    case Kind::resume:
    case Kind::defer:
    case Kind::conclude:
    case Kind::suspend:
    case Kind::lift: return set_suspension(sites, change);
    case Kind::close:
    case Kind::open: return set_closed(sites, change);
    case Kind::remove: break;
  }
  const Consumer* named = sites.find_consumer(change.name);
  if (named != nullptr && !named->is_site() && change.scope != SitesChange::Scope::reader)
    return fail(
        ErrorCode::invalid,
        fmt::format("'{0}' is a consumer of the feed, not a site: 'kvcli feed remove {0}' removes it", change.name));
  const auto is_selected = [&](const auto& entry) { return selects(change, entry); };
  std::erase_if(sites.links, is_selected);
  std::erase_if(sites.consumers, is_selected);
  return {};
}

/// Checks the rules that links and consumers share.
template <class Entry>
Result<> check_entries(const std::vector<Entry>& entries, std::size_t limit, std::string_view noun) {
  if (entries.size() > limit)
    return fail(ErrorCode::invalid, fmt::format("a cluster has at most {} {}; remove one first", limit, noun));
  if (std::ranges::adjacent_find(entries, std::ranges::greater_equal{}, &Entry::name) != entries.end())
    return fail(ErrorCode::invalid, fmt::format("a policy's {} must be distinct and sorted by name", noun));
  std::set<ClusterId> clusters;
  for (const Entry& entry : entries) {
    if (auto valid = check_site_name(entry.name); !valid) return valid;
    if (entry.cluster != ClusterId() && !clusters.insert(entry.cluster).second)
      return fail(ErrorCode::invalid, fmt::format("two {} name the same cluster", noun));
    if (entry.paused && !entry.suspended)
      return fail(ErrorCode::invalid, fmt::format("paused {} must be suspended", noun));
    if ((entry.resume != DeferredResume() && !entry.paused) || entry.resume.objection.size() > objection_bytes_max)
      return fail(ErrorCode::invalid, fmt::format("only paused {} have a deferred resume, with a short text", noun));
  }
  return {};
}

}  // namespace

bool Sites::has_other_site() const { return !links.empty() || std::ranges::any_of(consumers, &Consumer::is_site); }

bool Sites::has_records() const {
  const auto is_deferred = [](const auto& entry) { return entry.resume != DeferredResume(); };
  const auto has_buckets = [](const Consumer& consumer) { return !consumer.buckets.empty(); };
  return failovers != Failovers() || std::ranges::any_of(consumers, &Consumer::closed) ||
         std::ranges::any_of(consumers, has_buckets) || std::ranges::any_of(links, is_deferred) ||
         std::ranges::any_of(consumers, is_deferred);
}

const Link* Sites::find_link(std::string_view name) const { return entry_with(links, &Link::name, name); }

const Link* Sites::find_link(ClusterId cluster) const { return entry_with(links, &Link::cluster, cluster); }

const Consumer* Sites::find_consumer(std::string_view name) const {
  return entry_with(consumers, &Consumer::name, name);
}

const Consumer* Sites::find_consumer(ClusterId cluster) const {
  return cluster == ClusterId() ? nullptr : entry_with(consumers, &Consumer::cluster, cluster);
}

std::string Sites::name_of(ClusterId cluster) const {
  if (const Link* link = find_link(cluster)) return link->name;
  if (const Consumer* consumer = find_consumer(cluster)) return consumer->name;
  return to_hex(cluster.value);
}

const BucketFailovers& Failovers::of(BytesView bucket) const {
  const auto found = buckets.find(hash64(bucket));
  return found == buckets.end() ? others : found->second;
}

Result<Sites> apply(Sites sites, const SitesChange& change, ClusterId self) {
  ensure(self != ClusterId(), "a change of the sites needs the cluster's id");
  if (change.cluster == self)
    return fail(ErrorCode::invalid, "a cluster cannot be linked to itself: give an address of the other site");
  if (auto edited = edit_sites(sites, change, self); !edited) return std::unexpected(std::move(edited.error()));
  std::ranges::sort(sites.links, {}, &Link::name);
  std::ranges::sort(sites.consumers, {}, &Consumer::name);
  // `link add` sets the homes before it adds the first link, with a conditional change.
  if (!sites.has_other_site() && !change.homes.expected) sites.homes = detached(sites.homes, self);
  if (!sites.homes.is_shared()) sites.failovers = {};
  for (Consumer& consumer : sites.consumers) consumer.closed &= consumer.suspended;
  if (auto valid = check_sites(sites); !valid) return std::unexpected(std::move(valid.error()));
  return sites;
}

Result<> check_site_name(std::string_view name) {
  if (is_policy_name(name) && name != own_site_name) return {};
  return fail(ErrorCode::invalid,
              fmt::format("the name of a link or consumer has 1 to {} letters, digits, '.', '_', '-' or '@', begins "
                          "with a letter or digit, and is not '{}'",
                          user_name_bytes_max, own_site_name));
}

Result<> check_endpoint(const std::vector<std::string>& addresses, std::string_view login) {
  if (addresses.size() > link_addresses_max)
    return fail(ErrorCode::invalid, fmt::format("a link has at most {} addresses", link_addresses_max));
  // The message omits the address, which may be a login pasted in the wrong place.
  for (const std::string& address : addresses)
    if (!parse_host_port(address))
      return fail(ErrorCode::invalid, "a link's addresses are client addresses, written like 10.1.0.1:4701");
  if (login.size() > link_login_bytes_max)
    return fail(ErrorCode::invalid, fmt::format("a link's login has at most {} KiB: remove unneeded certificates",
                                                link_login_bytes_max / 1024));
  return {};
}

Result<> check_sites(const Sites& sites) {
  if (auto valid = check_entries(sites.links, links_max, "links"); !valid) return valid;
  if (auto valid = check_entries(sites.consumers, consumers_max, "consumers"); !valid) return valid;
  for (const Link& link : sites.links) {
    if (link.cluster == ClusterId() || link.addresses.empty())
      return fail(ErrorCode::invalid, "a link needs the other cluster's id and an address");
    if (auto valid = check_endpoint(link.addresses, link.login); !valid) return valid;
    if (auto valid = check_endpoint(link.members, {}); !valid) return valid;
    if (sites.find_consumer(link.name) != sites.find_consumer(link.cluster)) return name_in_use(link.name);
  }
  for (const Consumer& consumer : sites.consumers)
    if (consumer.buckets.size() > (consumer.is_site() ? 0 : consumer_buckets_max))
      return fail(ErrorCode::invalid,
                  fmt::format("a consumer has at most {} buckets, or else all", consumer_buckets_max));
  return check_homes(sites.homes);
}

}  // namespace starling::ring
