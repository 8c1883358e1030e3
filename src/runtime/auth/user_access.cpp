#include "runtime/auth/user_access.hpp"
#include "gateway/guard/policy_audit.hpp"

#include <algorithm>
#include <utility>

namespace starling::runtime {

UserAccess::UserAccess(const Loop& loop, Log& log, node::Node& node, gateway::Gateway& gateway)
    : log_(log), node_(node), gateway_(gateway) {
  gateway.check_users = [&]() -> Result<> {
    // Clients take a wrong login for final, and would not try another node.
    if (epoch_ == Epoch() && node.policy().users.empty())
      return fail(ErrorCode::not_ready, "this node has no ring yet, and so knows no users: ask another node");
    // The loop's cached times could be from before a freeze.
    return node.check_users(loop.now(), gateway.wall_time());
  };
  gateway.on_token_used = [&](const TokenHash& token) { node.note_token_use(token, gateway.wall_time()); };
  update();
}

void UserAccess::set_limits(const Settings& settings, std::size_t connections) {
  gateway_.users.limits = {.node_connections = connections,
                           .connections = settings.limits.user_connections,
                           .requests = settings.limits.user_requests,
                           .bytes = settings.limits.user_bytes.value_or(gateway_.budget.limit / 4 * 3),
                           .rate = settings.limits.user_rate};
}

bool UserAccess::update() {
  const Epoch before = std::exchange(epoch_, node_.epoch());
  if (before == epoch_) return false;
  if (before != Epoch())
    gateway::audit_policy_change(gateway_.access, node_.policy(), node_.cluster_id(),
                                 node_.policy_author_since(before));
  return gateway_.access.set_policy(node_.policy(), node_.cluster_id());
}

bool UserAccess::tick(Instant now) {
  gateway_.users.tick(now);
  const WallTime before = std::exchange(ticked_, gateway_.wall_time());
  const auto current = node_.check_users(now, ticked_);
  if (std::string refusal = current ? "" : current.error().message; refusal != refusal_) {
    refusal_ = std::move(refusal);
    current ? log_.announce("the list of users is current: serving them") : log_.warning(refusal_);
    return true;
  }
  const auto has_passed = [&](std::uint64_t unix_ms) { return unix_ms > before.unix_ms && unix_ms <= ticked_.unix_ms; };
  return std::ranges::any_of(node_.policy().users, [&](const ring::User& user) {
    return has_passed(user.expires_ms) || has_passed(user.previous_expires_ms);
  });
}

void UserAccess::append_to(wire::Usage& usage) const {
  usage.warnings = gateway_.users.warnings();
  if (!refusal_.empty()) usage.security->problems.push_back(refusal_);
}

void UserAccess::append_to(std::vector<port::Metric>& metrics) const {
  constexpr auto gauge = port::Metric::Type::gauge;
  port::Metric expiry{"starling_token_remaining_seconds", "Time until a user's token expires.", gauge, {}};
  const auto now_ms = static_cast<double>(gateway_.wall_time().unix_ms);
  for (const ring::User& user : node_.policy().users)
    for (const auto& [token, unix_ms] : {std::pair{"new", user.expires_ms}, std::pair{"old", user.previous_expires_ms}})
      if (unix_ms != 0)
        expiry.samples.push_back(
            {{{"user", user.name}, {"token", token}}, (static_cast<double>(unix_ms) - now_ms) / 1000});
  port::Metric connections{"starling_user_connections", "Open connections of each user.", gauge, {}};
  for (const auto& [name, load] : gateway_.users.by_user())
    connections.samples.push_back({{{"user", name}}, static_cast<double>(load.connections)});
  metrics.push_back(std::move(expiry));
  metrics.push_back(std::move(connections));
  metrics.push_back(port::counter("starling_limited_requests_total", "Logins and requests refused at a user's limit.",
                                  static_cast<double>(gateway_.users.refusals())));
}

}  // namespace starling::runtime
