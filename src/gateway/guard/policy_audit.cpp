#include "gateway/guard/policy_audit.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <set>
#include <vector>

#include "gateway/operation/names.hpp"

namespace starling::gateway {

namespace {

constexpr std::size_t change_bytes_max = 512;

using Changes = std::vector<std::string>;

template <class Entry>
std::map<Bytes, Entry, std::less<>> by_name(const std::vector<Entry>& entries) {
  std::map<Bytes, Entry, std::less<>> named;
  for (const Entry& entry : entries) named.emplace(entry.name, entry);
  return named;
}

/// `describe` returns the new state of a named entry. It must show no secret.
void add_entries(std::string_view noun, const auto& before, const auto& after, const auto& describe, Changes& changes) {
  for (const auto& [name, entry] : before)
    if (!after.contains(name)) changes.push_back(fmt::format("{} removed: {}", noun, name));
  for (const auto& [name, entry] : after)
    if (const auto old = before.find(name); old == before.end() || old->second != entry)
      changes.push_back(
          fmt::format("{} {}: {}", noun, old == before.end() ? "added" : "changed", describe(name, entry)));
}

std::string_view suspension_of(const auto& entry) {
  if (entry.resume.is_pending()) return " resuming";
  return entry.paused ? " paused" : entry.suspended ? " suspended" : "";
}

void add_homes(const ring::Sites& before, const ring::Sites& after, ClusterId self, Changes& changes) {
  const auto add = [&](const std::string& buckets, const ring::Home& old, const ring::Home& home) {
    if (home == old) return;
    changes.push_back(fmt::format("home of {}: {}{}{}", buckets,
                                  home.is_elsewhere(self) ? after.name_of(home.site) : std::string(ring::own_site_name),
                                  home.moving ? " moving" : "",
                                  home.failovers > before.homes.failovers() ? " forced" : ""));
  };
  std::set<Bytes> buckets;
  for (const ring::Sites* sites : {&before, &after})
    for (const auto& [bucket, home] : sites->homes.buckets) buckets.insert(bucket);
  for (const Bytes& bucket : buckets) add("bucket " + bucket, before.homes.of(bucket), after.homes.of(bucket));
  add(buckets.empty() ? "all buckets" : "other buckets", before.homes.others, after.homes.others);
  if (before.homes.version_floor != after.homes.version_floor)
    changes.push_back(fmt::format("versions raised: {}", after.homes.version_floor));
}

Changes changes_between(const ring::Policy& before, const ring::Policy& after, ClusterId self) {
  Changes changes;
  if (before.upgrade != after.upgrade)
    changes.push_back(fmt::format("upgrade finished: {}", ring::required_release(after.upgrade).name));
  if (before.secret != after.secret || before.secret_stage != after.secret_stage)
    changes.emplace_back("secret changed");
  add_entries(
      "user", by_name(before.users), by_name(after.users),
      [](const Bytes&, const ring::User& user) { return grants_of(user); }, changes);
  add_entries(
      "bucket defaults", before.buckets, after.buckets, [](const Bytes& name, const auto&) { return name; }, changes);
  add_entries(
      "link", by_name(before.sites.links), by_name(after.sites.links),
      [](const Bytes& name, const ring::Link& link) {
        return fmt::format("{} cluster={} {}{}", name, to_string(link.cluster), fmt::join(link.addresses, " "),
                           suspension_of(link));
      },
      changes);
  add_entries(
      "consumer", by_name(before.sites.consumers), by_name(after.sites.consumers),
      [](const Bytes& name, const ring::Consumer& one) {
        return fmt::format("{}{}{}{}{}{}", name, one.is_site() ? " cluster=" + to_string(one.cluster) : "",
                           one.user.empty() ? "" : " user=" + one.user,
                           one.buckets.empty() ? "" : fmt::format(" buckets={}", fmt::join(one.buckets, ",")),
                           suspension_of(one), one.closed ? " closed" : "");
      },
      changes);
  add_homes(before.sites, after.sites, self, changes);
  if (changes.empty() && before != after) changes.emplace_back("other records changed");
  return changes;
}

}  // namespace

std::string grants_of(const ring::User& user) {
  std::string text = user.name;
  for (const UserRole& role : user_roles)
    if (user.grants.*role.granted) text.append(" ").append(role.name);
  if (user.grants.write_all) text += " write_all";
  if (user.grants.read_all) text += " read_all";
  for (const Bytes& bucket : user.grants.write) text.append(" write=").append(bucket);
  for (const Bytes& bucket : user.grants.read) text.append(" read=").append(bucket);
  return text;
}

void audit_policy_change(const Access& access, const ring::Policy& next, ClusterId self, std::string_view author) {
  for (const std::string& change : changes_between(access.policy(), next, self))
    access.audit({.kind = AuditEvent::Kind::policy_changed,
                  .user = author,
                  .subject = std::string_view(change).substr(0, change_bytes_max)});
}

}  // namespace starling::gateway
