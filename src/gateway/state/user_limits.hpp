#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/time.hpp"
#include "gateway/state/access.hpp"

/// Keeps one user from taking a node. Holders of the cluster key are paced like the others, but never refused.
namespace starling::gateway {

/// What each user may have on one node.
struct UserLimits {
  std::size_t node_connections = 20'000;       ///< of all clients together
  std::optional<std::uint32_t> connections{};  ///< unset: four fifths of what the other users leave
  std::uint32_t requests = 10'000;             ///< in flight; each item of a batch counts
  std::uint32_t watches = 50'000;
  std::size_t bytes = std::size_t{144} << 20;  ///< of requests and results
  std::optional<std::uint32_t> rate{};         ///< requests per second
};

/// What a connection or a user has in flight.
struct InFlight {
  std::size_t requests{};
  std::size_t watches{};
  std::size_t bytes{};
};

/// The load that each user puts on a node.
class UserLoads {
 public:
  struct Load {
    std::size_t connections{};
    InFlight in_flight{};
    double rate_debt{};  ///< requests that the rate has not paid for yet
    std::optional<Instant> active_at{};
    std::optional<Instant> refused_at{};
    std::string refusal{};  ///< the last one
  };
  using ByUser = std::map<std::string, Load, std::less<>>;

  UserLimits limits;

  /// Advances the time, and ends the pauses of UserShare::is_paused(). Call it a few times per second.
  void tick(Instant now);

  const ByUser& by_user() const { return loads_; }
  std::uint64_t refusals() const { return refusals_; }
  /// Returns a message for each user who was refused in the last minute, up to a few.
  std::vector<std::string> warnings() const;

 private:
  friend class UserShare;

  ByUser loads_;
  Instant now_;
  std::size_t connections_{};
  std::size_t requests_{};
  std::size_t active_users_{};
  std::uint64_t refusals_{};
};

/// One connection's part of its user's load. Without a user nothing is limited. All refusals are `overloaded`.
class UserShare {
 public:
  explicit UserShare(UserLoads& loads) : all_(loads) {}
  ~UserShare() { leave(); }
  UserShare(const UserShare&) = delete;
  UserShare& operator=(const UserShare&) = delete;

  bool belongs_to(const Account& account) const { return user_ != nullptr && user_->first == account.name; }
  /// Returns a hash of the user's name, or 0.
  std::uint64_t user_id() const { return user_id_; }
  bool is_limited() const { return limited_; }
  /// Makes this a connection of the account. Fails, and changes nothing, if that has too many.
  Result<> join(const Account& account);
  /// Replaces the amounts that this connection has in flight.
  void set(const InFlight& own);
  /// Counts requests for data against the rate.
  void charge(std::size_t requests);

  /// Fails if the user may not begin another request for data now.
  Result<> admit_request();
  Result<> admit_bytes(std::size_t bytes);
  /// Counts a refusal of a limited user, and returns it.
  Result<> refuse(const std::string& limit) { return refuse(*user_, limit, "slow down"); }
  /// Returns whether a connection that has a request in flight should wait for it, because its user has enough.
  bool is_paced() const;
  /// Returns whether the client has ignored so many refusals that it is not read until the next tick.
  bool is_paused() const { return refused_at_ == all_.now_ && refusals_ >= refusals_per_tick; }

  /// A connection may always hold this much, so that a user's small requests are served beside its large ones.
  static constexpr std::size_t guaranteed_bytes = std::size_t{64} * 1024;

 private:
  static constexpr unsigned refusals_per_tick = 64;
  using User = UserLoads::ByUser::value_type;

  void leave();
  std::size_t connections_max(const Account& account, const UserLoads::Load& load) const;
  Result<> refuse(User& user, const std::string& limit, std::string_view remedy);

  UserLoads& all_;
  User* user_{};
  std::uint64_t user_id_{};
  bool limited_{};
  InFlight own_;
  Instant refused_at_;
  unsigned refusals_{};
};

}  // namespace starling::gateway
