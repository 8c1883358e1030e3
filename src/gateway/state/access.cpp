#include "gateway/state/access.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace starling::gateway {

namespace {

Account account_of(const ring::User& user) {
  const ring::Grants& grants = user.grants;
  return {.name = user.name,
          .read = {grants.read.begin(), grants.read.end()},
          .write = {grants.write.begin(), grants.write.end()},
          .read_all = grants.read_all,
          .write_all = grants.write_all,
          .monitor = grants.monitor,
          .backup = grants.backup,
          .admin = grants.admin,
          .link = grants.link};
}

}  // namespace

std::string_view name_of(AuditEvent::Kind kind) {
  constexpr std::array names{"login_failed", "token_exposed",  "denied",  "logged_out", "requested", "succeeded",
                             "failed",       "policy_changed", "limited", "logged_in",  "scan",      "export",
                             "backup",       "restore",        "import",  "clear",      "flush"};
  return names.at(std::to_underlying(kind));
}

bool Access::set_mode(SecurityMode mode) {
  if (std::exchange(mode_, mode) == mode) return false;
  ++generation_;
  return true;
}

bool Access::set_policy(const ring::Policy& policy, ClusterId cluster) {
  cluster_ = cluster;
  if (policy == policy_) return false;
  if (former_owners_.size() > 4 * ring::users_max) former_owners_.clear();
  for (const ring::User& user : policy_.users)
    for (const TokenHash& token : {user.token, user.previous_token.value_or(user.token)})
      former_owners_[token] = user.name;
  policy_ = policy;
  has_atomic_items_ = policy.has_atomic_items();
  accounts_.clear();
  for (const ring::User& user : policy_.users) accounts_.push_back(account_of(user));
  ++generation_;
  return true;
}

bool Access::set_key_tokens(std::vector<TokenHash> hashes) {
  if (hashes == key_tokens_) return false;
  key_tokens_ = std::move(hashes);
  ++generation_;
  return true;
}

const Account* Access::with_token(const TokenHash& hash) const {
  static const Account key_holder{.name = std::string(ring::reserved_user_name), .admin = true, .key_holder = true};
  const auto matches = [&](const TokenHash& known) { return same_secret(known, hash); };
  if (std::ranges::any_of(key_tokens_, matches)) return &key_holder;
  for (std::size_t i = 0; i < accounts_.size(); ++i) {
    const ring::User& user = policy_.users[i];
    if (matches(user.token) || (user.previous_token && matches(*user.previous_token))) return &accounts_[i];
  }
  return nullptr;
}

const Account* Access::named(std::string_view name) const {
  const auto found = std::ranges::find(accounts_, name, &Account::name);
  return found == accounts_.end() ? nullptr : &*found;
}

std::uint64_t Access::expiry_ms(const Account& account, const TokenHash& hash) const {
  const ring::User* user = policy_.find(account.name);
  return user == nullptr ? 0 : user->token == hash ? user->expires_ms : user->previous_expires_ms;
}

std::string_view Access::former_owner(const TokenHash& hash) const {
  const auto found = former_owners_.find(hash);
  return found == former_owners_.end() ? std::string_view() : found->second;
}

}  // namespace starling::gateway
