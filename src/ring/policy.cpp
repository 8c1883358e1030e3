#include "ring/policy.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "format/key.hpp"

namespace starling::ring {

namespace {

using ChangeKind = PolicyChange::Kind;

bool is_grantable(BytesView bucket) {
  return bucket.size() <= bucket_bytes_max && !bucket.contains('\0') && bucket != reserved_bucket;
}

Result<> bad_bucket_name() {
  return fail(ErrorCode::invalid,
              fmt::format("a bucket name has at most {} bytes, has no zero byte, and is not the reserved bucket's",
                          bucket_bytes_max));
}

Result<> check_bucket(BytesView bucket, const BucketDefaults& defaults) {
  if (!is_grantable(bucket)) return bad_bucket_name();
  for (const QuorumLevel level : {defaults.r, defaults.w})
    if ((level.kind == QuorumLevel::Kind::number) != (level.number != 0))
      return fail(ErrorCode::invalid, "a bucket's r and w are one, quorum, all, or a number from 1");
  if (defaults.atomic_items && may_exceed_majority(defaults.w))
    return fail(ErrorCode::invalid,
                "atomic items are written to a majority, so their bucket cannot have a higher w: set it to 'quorum'");
  return check_ttl(defaults.ttl_ms);
}

BucketDefaults changed_defaults(const BucketDefaults& old, const BucketChange& change) {
  const std::uint64_t pending = change.kind_change != 0 ? change.kind_change : old.kind_change;
  return {change.replace.value_or(old.replace),
          change.ttl_ms.value_or(old.ttl_ms),
          change.r.value_or(old.r),
          change.w.value_or(old.w),
          change.compress.value_or(old.compress),
          change.atomic_items.value_or(old.atomic_items),
          change.atomic_items ? 0 : pending};
}

Result<> change_bucket(Policy& policy, const BucketChange& change) {
  BucketDefaults& defaults = policy.buckets[change.bucket];
  if (change.atomic_items == !defaults.atomic_items && change.kind_change != defaults.kind_change)
    return fail(ErrorCode::unavailable, "another command has set the bucket's kind of items meanwhile: try again");
  defaults = changed_defaults(defaults, change);
  if (defaults == BucketDefaults{}) policy.buckets.erase(change.bucket);
  return {};
}

/// The messages omit the bad name, which may be a token pasted in the wrong place.
Result<> check_user(const User& user) {
  if (!is_policy_name(user.name))
    return fail(ErrorCode::invalid, fmt::format("a user name has 1 to {} letters, digits, '.', '_', '-' or '@', and "
                                                "begins with a letter or digit",
                                                user_name_bytes_max));
  if (user.name == reserved_user_name)
    return fail(ErrorCode::invalid,
                fmt::format("the name '{}' is reserved for holders of the cluster key; choose another", user.name));
  if (!std::ranges::all_of(user.grants.read, is_grantable) || !std::ranges::all_of(user.grants.write, is_grantable))
    return bad_bucket_name();
  if (user.previous_expires_ms != 0 && !user.previous_token)
    return fail(ErrorCode::invalid, "there is no previous token that could expire");
  return {};
}

/// Adds the permissions in `named` to `grants`, or removes them.
void set_grants(Grants& grants, const Grants& named, bool granted) {
  for (const auto buckets : {&Grants::read, &Grants::write})
    for (const Bytes& bucket : named.*buckets) {
      if (granted)
        (grants.*buckets).insert(bucket);
      else
        (grants.*buckets).erase(bucket);
    }
  for (const auto flag :
       {&Grants::read_all, &Grants::write_all, &Grants::monitor, &Grants::backup, &Grants::admin, &Grants::link})
    if (named.*flag) grants.*flag = granted;
}

Result<> rotate_token(User& user, const PolicyChange& change) {
  if (user.token != change.user.token) {
    if (change.if_current)
      return fail(ErrorCode::invalid, fmt::format("the token of '{}' was replaced meanwhile: try again", user.name));
    if (change.keep_old && user.previous_token)
      return fail(ErrorCode::invalid,
                  fmt::format("user '{0}' has two tokens already, and a third would invalidate the older one. Move its "
                              "clients to the newer login, and run 'kvcli user drop-old-token {0}' first",
                              user.name));
    user.previous_token = std::exchange(user.token, change.user.token);
    user.previous_expires_ms = std::exchange(user.expires_ms, 0);
  }
  if (change.user.expires_ms != 0) user.expires_ms = change.user.expires_ms;
  if (!change.keep_old) {
    user.previous_token.reset();
    user.previous_expires_ms = 0;
  }
  return {};
}

Result<> change_users(std::vector<User>& users, const PolicyChange& change) {
  const User& named = change.user;
  const auto user = std::ranges::lower_bound(users, named.name, {}, &User::name);
  if (user == users.end() || user->name != named.name) {
    if (change.kind == ChangeKind::add)
      users.insert(user, named);
    else if (change.kind != ChangeKind::remove)
      return fail(ErrorCode::not_found, fmt::format("there is no user '{}'; 'kvcli user list' shows them", named.name));
    return {};
  }
  switch (change.kind) {
    case ChangeKind::finish_upgrade:
    case ChangeKind::sites:
    case ChangeKind::set_bucket: break;
    case ChangeKind::add:
      if (*user == named) break;
      return fail(ErrorCode::invalid, fmt::format("user '{}' exists already; change it with 'kvcli user grant' or "
                                                  "'kvcli user rotate', or remove it first",
                                                  named.name));
    case ChangeKind::grant: set_grants(user->grants, named.grants, true); break;
    case ChangeKind::revoke: set_grants(user->grants, named.grants, false); break;
    case ChangeKind::rotate: return rotate_token(*user, change);
    case ChangeKind::remove: users.erase(user); break;
  }
  return {};
}

Result<> change_sites(Policy& policy, const SitesChange& change, ClusterId self) {
  if (!change.user.empty() && policy.find(change.user) == nullptr)
    return fail(ErrorCode::not_found, "the consumer's user does not exist; 'kvcli user list' shows the users");
  if (!change.buckets.empty() && !policy.allows(Feature::consumer_buckets))
    return std::unexpected(refusal_of(Feature::consumer_buckets));
  auto sites = ring::apply(policy.sites, change, self);
  if (!sites) return std::unexpected(std::move(sites.error()));
  if (!policy.allows(Feature::site_records)) sites->failovers = {};
  policy.sites = *std::move(sites);
  return {};
}

}  // namespace

bool is_policy_name(std::string_view name) {
  const auto is_alphanumeric = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  };
  const auto is_allowed = [&](char c) { return is_alphanumeric(c) || std::string_view("._-@").contains(c); };
  return !name.empty() && name.size() <= user_name_bytes_max && is_alphanumeric(name.front()) &&
         std::ranges::all_of(name, is_allowed);
}

PolicyChange policy_change(SitesChange change) {
  return {.kind = ChangeKind::sites, .sites = Boxed(std::move(change))};
}

const User* Policy::find(std::string_view name) const {
  const auto user = std::ranges::lower_bound(users, name, {}, &User::name);
  return user != users.end() && user->name == name ? &*user : nullptr;
}

BucketDefaults Policy::defaults_of(BytesView bucket) const {
  const auto found = buckets.find(bucket);
  return found != buckets.end() ? found->second : BucketDefaults{};
}

bool Policy::has_atomic_items() const {
  return std::ranges::any_of(buckets, [](const auto& bucket) { return bucket.second.atomic_items; });
}

Result<> check_administrator(const Policy& policy, const std::optional<Requester>& requester) {
  if (!requester) return {};
  const auto& [name, token] = *requester;
  const User* user = policy.find(name);
  if (user == nullptr || (token && token != user->token && token != user->previous_token))
    return fail(ErrorCode::unauthenticated,
                fmt::format("the login of {} is no longer valid: the user was removed, or the token replaced", name));
  if (!user->grants.admin) return fail(ErrorCode::denied, fmt::format("user {} no longer has the role admin", name));
  return {};
}

Error refusal_of(const ClusterFeature& feature) {
  const auto& [code, subject, message] = feature.refusal;
  ensure(subject.empty() != message.empty(), "a feature that is refused has one message");
  if (!message.empty()) return {code, std::string(message)};
  return {code, fmt::format("this cluster cannot have {} yet, because older releases cannot read them. "
                            "Upgrade all nodes, then run 'kvcli cluster upgrade finish'",
                            subject)};
}

Result<> check_upgraded(const Policy& policy, const ClusterFeature& feature) {
  if (policy.allows(feature)) return {};
  return std::unexpected(refusal_of(feature));
}

Result<> check_ttl(std::uint64_t ttl_ms) {
  if (ttl_ms <= ttl_ms_max) return {};
  return fail(ErrorCode::invalid, fmt::format("ttl_ms is at most {} (100 years); 0 means never", ttl_ms_max));
}

Result<> check_change(const PolicyChange& change) {
  if (change.kind == ChangeKind::sites) return check_endpoint(change.sites->addresses, change.sites->login);
  if (change.kind == ChangeKind::set_bucket)
    return check_bucket(change.bucket.bucket, changed_defaults({}, change.bucket));
  return change.kind == ChangeKind::finish_upgrade ? Result<>() : check_user(change.user);
}

Result<> check_policy(const Policy& policy) {
  if (policy == Policy{}) return {};
  if (!policy.allows(Feature::policy))
    return fail(ErrorCode::invalid, "a policy is empty until the upgrade is finished");
  if (!policy.secret && policy.secret_stage != SecretStage::announced)
    return fail(ErrorCode::invalid, "a policy without a secret cannot sign with it");
  if (policy.users.size() > users_max)
    return fail(ErrorCode::invalid, fmt::format("a cluster has at most {} users; remove some first", users_max));
  if (std::ranges::adjacent_find(policy.users, std::ranges::greater_equal{}, &User::name) != policy.users.end())
    return fail(ErrorCode::invalid, "a policy's users must be distinct and sorted by name");
  std::set<TokenHash> tokens;
  for (const User& user : policy.users) {
    if (auto valid = check_user(user); !valid) return valid;
    if ((user.expires_ms != 0 || user.previous_expires_ms != 0) && !policy.allows(Feature::expiring_tokens))
      return std::unexpected(refusal_of(Feature::expiring_tokens));
    if (user.grants.link && !policy.allows(Feature::links)) return std::unexpected(refusal_of(Feature::links));
    if (!tokens.insert(user.token).second || (user.previous_token && !tokens.insert(*user.previous_token).second))
      return fail(ErrorCode::invalid, "that token is in use already; generate a new one");
  }
  if (policy.buckets.size() > buckets_with_defaults_max)
    return fail(ErrorCode::invalid, fmt::format("at most {} buckets can have defaults; reset those of another first",
                                                buckets_with_defaults_max));
  for (const auto& [bucket, defaults] : policy.buckets) {
    if (auto valid = check_bucket(bucket, defaults); !valid) return valid;
    if (!defaults.compress && !policy.allows(Feature::compression))
      return std::unexpected(refusal_of(Feature::compression));
    if ((defaults.atomic_items || defaults.kind_change != 0) && !policy.allows(Feature::atomic_items))
      return std::unexpected(refusal_of(Feature::atomic_items));
  }
  if (policy.sites != Sites{} && !policy.allows(Feature::links)) return std::unexpected(refusal_of(Feature::links));
  if (policy.sites.has_records() && !policy.allows(Feature::site_records))
    return fail(ErrorCode::invalid,
                "a policy records no failover, closed consumer, deferred resume or consumer's buckets until the "
                "upgrade is finished");
  if (auto valid = check_sites(policy.sites); !valid) return valid;
  if (encode(policy).size() > policy_bytes_max)
    return fail(ErrorCode::invalid,
                fmt::format("users, permissions, links and bucket defaults may take at most {} KiB; remove some, or "
                            "replace long lists of buckets by --read-all or --write-all",
                            policy_bytes_max / 1024));
  return {};
}

Result<Policy> apply(Policy policy, const PolicyChange& change, ClusterId self) {
  if (change.kind == ChangeKind::finish_upgrade) {
    policy.upgrade = newest_release.upgrade;
    return policy;
  }
  const bool of_bucket = change.kind == ChangeKind::set_bucket;
  const bool of_sites = change.kind == ChangeKind::sites;
  auto valid = check_upgraded(policy, of_sites    ? Feature::links
                                      : of_bucket ? Feature::bucket_defaults
                                                  : Feature::users);
  if (valid) valid = check_change(change);
  if (valid && of_bucket) valid = change_bucket(policy, change.bucket);
  if (valid && of_sites) valid = change_sites(policy, *change.sites, self);
  if (valid && !of_bucket && !of_sites) valid = change_users(policy.users, change);
  if (valid) valid = check_policy(policy);
  if (!valid) return std::unexpected(std::move(valid.error()));
  return policy;
}

}  // namespace starling::ring
