#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/check/violation.hpp"
#include "sim/workloads/removed_users.hpp"
#include "sim/world/connection.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

/// Operators who finish the upgrade and then add, change and remove users, each at any node and at the same time.
/// Each user belongs to one operator, who awaits every answer and never reuses a name, so the answers determine what
/// the final policy may contain.
class UserAdmins {
 public:
  UserAdmins(World& world, std::uint64_t seed, Verdict& verdict)
      : world_(world), random_(~seed * 17), verdict_(verdict), removed_(world, seed, verdict) {}

  void start(Instant until);
  /// Call it once the cluster has recovered. Reports the violations of "users kept", "users gone" and "one policy".
  void verify(Duration within);
  /// Returns when a node first denied that an added user exists.
  std::optional<Instant> first_miss() const { return first_miss_; }
  const RemovedUsers& removed() const { return removed_; }

 private:
  /// What the answers so far say about one user.
  struct Account {
    std::string name;
    bool added{};
    bool maybe_removed{};
    bool removed{};
    std::set<Bytes> granted{};
    std::set<Bytes> refused{};
  };

  void pin_releases();
  bool all_run_newest();
  Host& choose_host(const std::string& user);
  void schedule(std::size_t account);
  void change(std::size_t account);
  void record(std::size_t account, const ring::PolicyChange& change, const std::optional<Results>& reply);
  std::size_t new_account();
  bool decide_last_ring();
  void compare(const ring::Policy& policy);

  World& world_;
  Random random_;
  Instant until_;
  Duration pause_max_{};
  bool finished_{};
  std::optional<Instant> first_miss_;
  std::vector<Account> accounts_;
  Verdict& verdict_;
  RemovedUsers removed_;
};

}  // namespace starling::sim
