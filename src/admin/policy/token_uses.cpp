#include "admin/policy/token_uses.hpp"

#include <algorithm>
#include <utility>

#include "base/byte_stream.hpp"
#include "topology/revoked_tokens.hpp"

namespace starling::admin {

namespace {

constexpr const char* token_uses_record = "token_uses";
constexpr std::uint64_t unsaved_ms_max = 60'000;

using topology::token_id;

}  // namespace

TokenUses::TokenUses(const storage::BootRecord& boot, port::Tickets& tickets) : tickets_(tickets) {
  for (ByteReader in(boot.record(token_uses_record)); !in.finished() && !in.failed();) {
    Use& use = uses_[in.varint()];
    use.unix_ms = use.saved_ms = in.varint();
  }
}

void TokenUses::note(const TokenHash& token, WallTime wall) { merge({{token_id(token), wall.unix_ms}}); }

void TokenUses::merge(const std::vector<wire::TokenUse>& uses) {
  for (const auto& [token, unix_ms] : uses) {
    Use& use = uses_[token];
    use.unix_ms = std::max(use.unix_ms, unix_ms);
    is_unsaved_ |= use.unix_ms - use.saved_ms >= unsaved_ms_max;
  }
}

void TokenUses::poll(const ring::Policy& policy, port::Outbox& out) {
  if (!std::exchange(is_unsaved_, false)) return;
  const auto valid = of(policy);
  uses_.clear();
  Bytes record;
  for (const auto& [token, time] : valid) {
    uses_[token_id(token)] = {time.unix_ms, time.unix_ms};
    record += encode_varint(token_id(token)) + encode_varint(time.unix_ms);
  }
  out.store(tickets_.next(), storage::SaveRecord{token_uses_record, std::move(record)});
}

std::vector<wire::TokenUse> TokenUses::all() const {
  std::vector<wire::TokenUse> uses;
  uses.reserve(uses_.size());
  for (const auto& [token, use] : uses_) uses.push_back({token, use.unix_ms});
  return uses;
}

std::map<TokenHash, WallTime> TokenUses::of(const ring::Policy& policy) const {
  std::map<TokenHash, WallTime> found;
  for (const ring::User& user : policy.users)
    for (const TokenHash& token : {user.token, user.previous_token.value_or(user.token)})
      if (const auto use = uses_.find(token_id(token)); use != uses_.end()) found[token] = {use->second.unix_ms};
  return found;
}

}  // namespace starling::admin
