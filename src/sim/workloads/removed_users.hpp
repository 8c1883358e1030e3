#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/check/violation.hpp"
#include "sim/world/connection.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

/// Administrators whose removal was acknowledged, and who go on using every node that has missed it. The rule
/// "revocation" demands that they change nothing, and reach data only within the bounds of admin::PolicyAge.
class RemovedUsers {
 public:
  RemovedUsers(World& world, std::uint64_t seed, Verdict& verdict)
      : world_(world), random_(~seed * 67), verdict_(verdict) {}

  /// Lets a user, whose token is its name, try until `until`. The ring of `epoch` lacks it.
  void add(std::string name, Epoch epoch, Instant until);
  /// Reports any change of theirs in a policy.
  void inspect(const ring::Policy& policy);
  /// Returns when the rule was first broken.
  std::optional<Instant> first_intrusion() const { return first_intrusion_; }
  /// Returns whether the rule was only broken by nodes that served data, and had not been told of the removal.
  bool were_all_unaware() const { return were_all_unaware_; }

 private:
  struct Removed {
    std::string name;
    Epoch epoch;
    Instant at;
  };

  void act(Instant until);
  void try_data(const Removed& user, Host& host);
  void try_change(const Removed& user, Host& host);
  void report(std::string what, bool is_unaware = false);

  World& world_;
  Random random_;
  Verdict& verdict_;
  std::vector<Removed> removed_;
  std::optional<Instant> first_intrusion_;
  bool were_all_unaware_ = true;
};

}  // namespace starling::sim
