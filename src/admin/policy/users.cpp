#include "admin/policy/users.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "base/words.hpp"
#include "membership/node_names.hpp"

namespace starling::admin {

namespace {

constexpr std::uint64_t expiry_notice_ms = 14 * 24h / 1ms;
constexpr std::size_t expiry_warnings_max = 10;

void warn_of_expiry(const ring::Policy& policy, WallTime wall, std::vector<std::string>& warnings) {
  std::size_t count = 0;
  const auto warn = [&](const ring::User& user, std::uint64_t expires_ms, bool previous) {
    if (expires_ms == 0 || expires_ms > wall.unix_ms + expiry_notice_ms || ++count > expiry_warnings_max) return;
    warnings.push_back(fmt::format(
        "the {0}token of user {1} {2}: {3} 'kvcli user {4} {1}'", previous ? "old " : "", user.name,
        expires_ms <= wall.unix_ms ? "has expired"
                                   : "expires in " + in_words(std::chrono::milliseconds(expires_ms - wall.unix_ms)),
        previous ? "move its clients to the new one, and run" : "replace it with",
        previous ? "drop-old-token" : "rotate"));
  };
  for (const ring::User& user : policy.users) {
    warn(user, user.expires_ms, false);
    warn(user, user.previous_expires_ms, true);
  }
  if (count > expiry_warnings_max)
    warnings.push_back(fmt::format("{} more tokens expire: see 'kvcli user list'", count - expiry_warnings_max));
}

}  // namespace

void add_users(const ring::Ring& ring, const PolicyAge& policy_age, Instant now, WallTime wall,
               port::StatusReply& status) {
  if (ring.policy().users.empty()) return;
  warn_of_expiry(ring.policy(), wall, status.warnings);
  const Duration age = policy_age.age(now, wall);
  status.users_age_ms = age / 1ms;
  if (const auto current = policy_age.check(now, wall); !current) {
    status.problems.push_back({current.error().message, "restore its contact with the members, and check its disk"});
    status.unready = "its list of users is too old";
  }
  // One member is probed each second.
  if (age <= PolicyAge::grace + 1s * std::ssize(ring.members())) return;
  status.warnings.push_back(
      fmt::format("no majority of the members has confirmed this node's list of users {}: it may hold users who were "
                  "removed meanwhile",
                  policy_age.was_confirmed() ? "for " + in_words(age)
                                             : fmt::format("since the node started {} ago", in_words(age))));
}

port::UsersReply report_users(const health::Roster& roster, const TokenUses& token_uses, Instant now) {
  const ring::Policy& policy = roster.ring().policy();
  port::UsersReply reply{policy.users, token_uses.of(policy)};
  for (const ring::Member& member : roster.ring().members())
    if (roster.reaches.report_of(member.id, now) == nullptr || !roster.membership.reachable(member.id) ||
        !roster.membership.supports(member.id, ring::Feature::health_reports))
      reply.unreported.push_back(short_name_of(roster.membership, member.id));
  std::ranges::sort(reply.unreported);
  return reply;
}

}  // namespace starling::admin
