#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/boxed.hpp"
#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/hash.hpp"
#include "ring/bucket_defaults.hpp"
#include "ring/features.hpp"
#include "ring/sites.hpp"

namespace starling::ring {

inline constexpr std::size_t users_max = 1000;
inline constexpr std::size_t buckets_with_defaults_max = 1000;
inline constexpr std::size_t user_name_bytes_max = 64;
/// The limit of an encoded policy. Every ring carries it, in messages and on disk.
inline constexpr std::size_t policy_bytes_max = std::size_t{512} * 1024;
/// The name under which holders of the cluster key log in. No user may have it.
inline constexpr std::string_view reserved_user_name = "cluster-key";

/// The permissions of a user. Write includes read, and admin includes everything.
struct Grants {
  std::set<Bytes> read{};  ///< buckets
  std::set<Bytes> write{};
  bool read_all{};  ///< every bucket, also future ones
  bool write_all{};
  bool monitor{};
  bool backup{};
  bool admin{};
  bool link{};  ///< may pull all data as another site
  friend bool operator==(const Grants&, const Grants&) = default;
};

struct User {
  std::string name;
  TokenHash token{};
  std::optional<TokenHash> previous_token{};  ///< still valid, while the user's clients switch to `token`
  Grants grants{};
  std::uint64_t expires_ms{};  ///< when `token` expires, since 1970; 0: never
  std::uint64_t previous_expires_ms{};
  friend bool operator==(const User&, const User&) = default;
};

/// The user who has asked for a change. Holders of the cluster key, and clients of an open node, have none.
struct Requester {
  std::string name;
  std::optional<TokenHash> token{};  ///< unset after a login without a token
};

/// How far the policy's secret has replaced the founders' secret for contexts.
enum class SecretStage : std::uint8_t {
  announced,  ///< nodes accept both secrets and sign with the old one
  signing,    ///< nodes accept both and sign with the new one
  exclusive,  ///< the old secret is refused
};

/// Cluster-wide settings. They are part of the ring, so the members agree on them and every node stores them.
struct Policy {
  /// Raised by `cluster upgrade finish`, and never lowered. While it is `none` the policy is empty, and every release
  /// can decode the ring.
  Upgrade upgrade{};
  /// Signs contexts, upload tokens and read handles. Drawn from the system's generator with the first user.
  std::optional<Secret> secret{};
  std::vector<User> users{};  ///< sorted by name
  SecretStage secret_stage{};
  std::map<Bytes, BucketDefaults, std::less<>> buckets{};  ///< only those with some default set
  Sites sites{};

  bool allows(const ClusterFeature& feature) const { return upgrade >= feature.since.upgrade; }
  /// Returns whether `cluster upgrade finish` would enable more features.
  bool upgrade_pending() const { return upgrade < newest_release.upgrade; }
  /// Returns null if there is no such user.
  const User* find(std::string_view name) const;
  BucketDefaults defaults_of(BytesView bucket) const;
  /// Returns whether new values of the bucket may be compressed.
  bool compresses(BytesView bucket) const { return allows(Feature::compression) && defaults_of(bucket).compress; }
  /// Returns whether any bucket has atomic items.
  bool has_atomic_items() const;
  friend bool operator==(const Policy&, const Policy&) = default;
};

/// One change of a policy. Repeating a change that has taken effect succeeds and changes nothing.
struct PolicyChange {
  enum class Kind : std::uint8_t { finish_upgrade, add, grant, revoke, rotate, remove, set_bucket, sites };
  Kind kind{};
  /// add: all fields. grant, revoke: `name` and `grants`. rotate: `name`, `token` and `expires_ms`. remove: `name`.
  User user{};
  bool keep_old{};        ///< rotate: the present token becomes `previous_token`
  BucketChange bucket{};  ///< set_bucket
  bool if_current{};      ///< rotate: fails unless the user has this token already
  Boxed<SitesChange> sites{};
};
PolicyChange policy_change(SitesChange change);

/// Returns the changed policy. Fails with `not_found` for an unknown user, and with `invalid` for a bad name, a name or
/// token that another user has, or a policy beyond its limits. Only a change of the sites needs the cluster's id.
Result<Policy> apply(Policy policy, const PolicyChange& change, ClusterId self = {});
/// Returns whether a user, link or consumer can have a name of this form.
bool is_policy_name(std::string_view name);
/// Fails with `unauthenticated` or `denied` unless the requester, if there is one, is an administrator in this policy.
/// The gateway knows only its own node's policy, so each proposed ring is checked against the ring that it extends.
Result<> check_administrator(const Policy& policy, const std::optional<Requester>& requester);
/// Fails with `invalid` if no policy could take the change: for a bad user name or bucket name.
Result<> check_change(const PolicyChange& change);
/// Returns the error for a request that needs the feature before its upgrade is finished.
Error refusal_of(const ClusterFeature& feature);
/// Fails with refusal_of(feature) unless the policy allows the feature.
Result<> check_upgraded(const Policy& policy, const ClusterFeature& feature);
/// Fails with `invalid` for a time to live above the limit.
Result<> check_ttl(std::uint64_t ttl_ms);
/// Fails with `invalid` if the policy breaks an invariant or a limit.
Result<> check_policy(const Policy& policy);

/// Returns canonical bytes. decode_policy() accepts only these, and leaves check_policy() to its caller.
Bytes encode(const Policy& policy);
Result<Policy> decode_policy(BytesView bytes);

}  // namespace starling::ring
