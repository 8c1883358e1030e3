#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "ring/policy.hpp"
#include "wire/bucket_messages.hpp"

/// Requests about users, bucket defaults and the upgrade (part of port/client.hpp).
namespace starling::port {

/// Changes the policy by a majority of the members. Answered when every reachable member uses the new policy.
struct PolicyRequest {
  ring::PolicyChange change;
  std::optional<Duration> timeout{};
  std::optional<ring::Requester> requester{};
  std::string author{};  ///< for the audit log, if another site has caused the change
};
struct PolicyReply {
  Epoch epoch;                         ///< of a ring that has the change
  bool changed{};                      ///< false if the policy already had it
  std::vector<std::string> unaware{};  ///< names of the members that have not confirmed it
  std::vector<std::string> warnings{};
};

/// Lists the users in this node's ring, and asks the members when each token was last used.
struct UsersRequest {};
struct UsersReply {
  std::vector<ring::User> users;
  std::map<TokenHash, WallTime> last_used{};
  std::vector<std::string> unreported{};  ///< names of the members that may know of later uses
};

/// Lists the bucket defaults in this node's ring, and the approximate sizes of the buckets that have data.
struct BucketsRequest {
  bool defaults_only{};  ///< asks no other node
  std::optional<Duration> timeout{};
};
struct BucketsReply {
  decltype(ring::Policy::buckets) defaults;
  std::optional<std::vector<wire::BucketSize>> sizes{};  ///< of one copy of the data; unset with `defaults_only`
  std::uint32_t partitions_missing{};  ///< no replica has reported them, so the sizes are extrapolated
  bool truncated{};                    ///< as in wire::BucketSizesReply
};

}  // namespace starling::port
