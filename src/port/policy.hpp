#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "ring/policy.hpp"

/// Requests about users, bucket defaults and the upgrade (part of port/client.hpp).
namespace starling::port {

/// Changes the policy by a majority of the members. Answered when every reachable member uses the new policy.
struct PolicyRequest {
  ring::PolicyChange change;
  std::optional<Duration> timeout{};
};
struct PolicyReply {
  Epoch epoch;                         ///< of a ring that has the change
  bool changed{};                      ///< false if the policy already had it
  std::vector<std::string> unaware{};  ///< names of the members that have not confirmed it
};

/// Lists the users in this node's ring.
struct UsersRequest {};
struct UsersReply {
  std::vector<ring::User> users;
};

/// Lists the bucket defaults in this node's ring.
struct BucketsRequest {};
struct BucketsReply {
  decltype(ring::Policy::buckets) defaults;
};

}  // namespace starling::port
