#include "gateway/state/user_limits.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/ensure.hpp"
#include "base/hash.hpp"

namespace starling::gateway {

namespace {

constexpr Duration active_for = 10s;
constexpr Duration refusal_reported_for = 1min;
constexpr std::size_t limit_warnings_max = 5;
/// A user's pipelines may always have this many requests in flight, which is about one full connection.
constexpr std::size_t paced_requests_min = 64;
constexpr std::size_t reserved_connections_max = 256;

}  // namespace

void UserLoads::tick(Instant now) {
  const double seconds = std::chrono::duration<double>(now - std::exchange(now_, now)).count();
  active_users_ = 0;
  for (auto& [name, load] : loads_) {
    load.rate_debt = limits.rate ? std::max(0.0, load.rate_debt - *limits.rate * seconds) : 0;
    if (load.active_at && now - *load.active_at > active_for) load.active_at.reset();
    if (load.refused_at && now - *load.refused_at > refusal_reported_for) load.refused_at.reset();
    active_users_ += load.active_at.has_value();
  }
  std::erase_if(loads_, [](const auto& user) {
    const Load& load = user.second;
    return load.connections == 0 && !load.active_at && !load.refused_at && load.rate_debt == 0;
  });
}

std::vector<std::string> UserLoads::warnings() const {
  std::vector<std::string> found;
  for (const auto& [name, load] : loads_)
    if (load.refused_at && found.size() < limit_warnings_max)
      found.push_back(fmt::format("user {} was refused in the last minute, at its limit of {}", name, load.refusal));
  return found;
}

/// Each user leaves a part of the free connections to the others, so that even several leaks lock nobody out (the
/// dynamic threshold of Choudhury and Hahne, 1998). The reserve is for administrators, probes and logins in progress.
std::size_t UserShare::connections_max(const Account& account, const UserLoads::Load& load) const {
  const UserLimits& limits = all_.limits;
  const std::size_t reserve = std::min(limits.node_connections / 8, reserved_connections_max);
  const std::size_t shared = limits.node_connections - (account.admin ? reserve / 4 : reserve);
  const std::size_t left = shared - std::min(shared, all_.connections_ - load.connections);
  return limits.connections ? std::min<std::size_t>(*limits.connections, left) : left - left / 5;
}

Result<> UserShare::join(const Account& account) {
  User& user = *all_.loads_.try_emplace(account.name).first;
  if (const std::size_t most = connections_max(account, user.second);
      user.second.connections >= most && !account.key_holder)
    return refuse(user, fmt::format("{} connections (limits.user_connections)", most), "reuse or close some");
  const InFlight own = own_;
  leave();
  user_ = &user;
  user_id_ = hash64(account.name) | 1;
  limited_ = !account.key_holder;
  ++user.second.connections;
  ++all_.connections_;
  set(own);
  return {};
}

void UserShare::leave() {
  set({});
  if (user_ == nullptr) return;
  UserLoads::Load& load = std::exchange(user_, nullptr)->second;
  --all_.connections_;
  ensure(--load.connections > 0 || load.in_flight.requests + load.in_flight.bytes == 0, "load without a connection");
}

void UserShare::set(const InFlight& own) {
  const InFlight before = std::exchange(own_, own);
  if (user_ == nullptr) return;
  for (const auto amount : {&InFlight::requests, &InFlight::watches, &InFlight::bytes})
    user_->second.in_flight.*amount += own.*amount - before.*amount;
  all_.requests_ += own.requests - before.requests;
}

void UserShare::charge(std::size_t requests) {
  if (user_ == nullptr) return;
  if (limited_) user_->second.rate_debt += static_cast<double>(requests);
  if (!std::exchange(user_->second.active_at, all_.now_)) ++all_.active_users_;
}

Result<> UserShare::admit_request() {
  if (!limited_) return {};
  const UserLimits& limits = all_.limits;
  const UserLoads::Load& load = user_->second;
  if (load.in_flight.requests >= limits.requests)
    return refuse(*user_, fmt::format("{} requests in flight (limits.user_requests)", limits.requests), "slow down");
  if (load.in_flight.watches >= limits.watches)
    return refuse(*user_, fmt::format("{} watches", limits.watches), "end some");
  if (limits.rate && load.rate_debt >= *limits.rate)
    return refuse(*user_, fmt::format("{} requests per second (limits.user_rate)", *limits.rate), "slow down");
  return {};
}

/// Lets one connection exceed the limit while the user's others hold little, or a large value could never be sent.
Result<> UserShare::admit_bytes(std::size_t bytes) {
  if (!limited_ || own_.bytes + bytes <= guaranteed_bytes) return {};
  const std::size_t held = user_->second.in_flight.bytes;
  if (held + bytes <= all_.limits.bytes || held - own_.bytes <= guaranteed_bytes) return {};
  return refuse(*user_, fmt::format("{} MiB in flight (limits.user_bytes)", all_.limits.bytes >> 20),
                "send less at a time, read the answers");
}

/// Requests wait behind all that are in flight, so beside other users a user gets at most twice as many as they have.
bool UserShare::is_paced() const {
  if (user_ == nullptr || own_.requests == 0) return false;
  const std::size_t requests = user_->second.in_flight.requests;
  if (limited_ && requests >= all_.limits.requests / 2) return true;
  return all_.active_users_ > 1 && requests >= std::max(paced_requests_min, 2 * (all_.requests_ - requests));
}

Result<> UserShare::refuse(User& user, const std::string& limit, std::string_view remedy) {
  refusals_ = std::exchange(refused_at_, all_.now_) == all_.now_ ? refusals_ + 1 : 1;
  ++all_.refusals_;
  user.second.refused_at = all_.now_;
  user.second.refusal = limit;
  return fail(ErrorCode::overloaded, fmt::format("user {} has reached its limit of {} on this node: {}, and try again",
                                                 user.first, limit, remedy));
}

}  // namespace starling::gateway
