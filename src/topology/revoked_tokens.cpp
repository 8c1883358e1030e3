#include "topology/revoked_tokens.hpp"

#include <algorithm>
#include <set>

#include "base/byte_stream.hpp"

namespace starling::topology {
namespace {

constexpr std::ptrdiff_t revoked_max = 1024;

std::set<std::uint64_t> token_ids(const ring::Policy& policy) {
  std::set<std::uint64_t> ids;
  for (const ring::User& user : policy.users)
    ids.insert({token_id(user.token), token_id(user.previous_token.value_or(user.token))});
  return ids;
}

}  // namespace

std::uint64_t token_id(const TokenHash& token) {
  std::uint64_t id = 0;
  for (std::size_t i = 0; i < sizeof id; ++i) id = id << 8 | token[i];
  return id;
}

RevokedTokens::RevokedTokens(BytesView record) {
  for (ByteReader in(record); !in.finished() && !in.failed();) ids_.push_back(in.varint());
}

bool RevokedTokens::on_policy(const ring::Policy& before, const ring::Policy& policy) {
  if (before.users == policy.users) return false;
  const auto valid = token_ids(policy);
  std::erase_if(ids_, [&](std::uint64_t id) { return valid.contains(id); });  // a restore has brought the user back
  std::ranges::set_difference(token_ids(before), valid, std::back_inserter(ids_));
  ids_.erase(ids_.begin(), ids_.end() - std::min(std::ssize(ids_), revoked_max));
  return true;
}

Bytes RevokedTokens::record() const {
  Bytes record;
  for (const std::uint64_t id : ids_) record += encode_varint(id);
  return record;
}

void revoke(ring::Policy& policy, const std::vector<std::uint64_t>& revoked) {
  const auto is_revoked = [&](const TokenHash& token) { return std::ranges::count(revoked, token_id(token)) > 0; };
  std::erase_if(policy.users, [&](const ring::User& user) { return is_revoked(user.token); });
  for (ring::User& user : policy.users) {
    if (!user.previous_token || !is_revoked(*user.previous_token)) continue;
    user.previous_token.reset();
    user.previous_expires_ms = 0;
  }
}

}  // namespace starling::topology
