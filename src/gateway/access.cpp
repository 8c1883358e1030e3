#include "gateway/access.hpp"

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
          .admin = grants.admin};
}

}  // namespace

std::string_view name_of(AuditEvent::Kind kind) {
  constexpr std::array<std::string_view, 7> names{"login_failed", "token_exposed", "denied", "logged_out",
                                                  "requested",    "succeeded",     "failed"};
  return names.at(std::to_underlying(kind));
}

bool Access::set_mode(SecurityMode mode) {
  if (std::exchange(mode_, mode) == mode) return false;
  ++generation_;
  return true;
}

bool Access::set_policy(const ring::Policy& policy) {
  if (policy == policy_) return false;
  policy_ = policy;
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
  static const Account key_holder{.name = std::string(ring::reserved_user_name), .admin = true};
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

}  // namespace starling::gateway
