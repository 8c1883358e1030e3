// The parameters of the user.* methods and of cluster.finish_upgrade.

#include <charconv>
#include <set>

#include <fmt/format.h>

#include "gateway/handlers/handler.hpp"

namespace starling::gateway {

namespace {

/// Never quotes the text: a caller may have sent the token itself by mistake.
TokenHash read_token_hash(Arguments& arguments, const Option& option) {
  const BytesView hex = arguments.bytes(option);
  TokenHash hash{};
  bool valid = hex.size() == 2 * hash.size();
  for (std::size_t i = 0; valid && i < hash.size(); ++i) {
    const char* digits = hex.data() + 2 * i;
    valid = std::from_chars(digits, digits + 2, hash[i], 16).ptr == digits + 2;
  }
  if (!valid)
    arguments.fail(ErrorCode::invalid, fmt::format("{} must be the 64 hex digits of a BLAKE2b-256 hash", option.name));
  return hash;
}

/// Refuses what can only be a duration, or a number of seconds. Other past times come from backups.
std::uint64_t read_expiry(Arguments& arguments, const Option& option) {
  constexpr std::uint64_t year_2001_ms = 1'000'000'000'000;
  const std::uint64_t unix_ms = arguments.optional<std::uint64_t>(option).value_or(0);
  if (unix_ms != 0 && unix_ms < year_2001_ms)
    arguments.fail(ErrorCode::invalid, fmt::format("{} must be a time in milliseconds since 1970", option.name));
  return unix_ms;
}

std::set<Bytes> read_set(Arguments& arguments, const Option& option) {
  std::set<Bytes> names;
  for (const BytesView item : arguments.items(option))
    names.emplace(arguments.read_bytes(item, {.noun = "a bucket or role"}));
  return names;
}

ring::Grants read_grants(Arguments& arguments) {
  ring::Grants grants{.read = read_set(arguments, protocol::read_buckets),
                      .write = read_set(arguments, protocol::write_buckets),
                      .read_all = arguments.flag(protocol::read_all),
                      .write_all = arguments.flag(protocol::write_all)};
  std::set<Bytes> named = read_set(arguments, protocol::roles);
  for (const UserRole& role : user_roles) grants.*role.granted = named.erase(Bytes(role.name)) > 0;
  if (!named.empty())
    arguments.fail(ErrorCode::invalid, fmt::format("there is no role {}: use monitor, backup, link or admin",
                                                   gateway::quoted(*named.begin())));
  return grants;
}

template <ring::PolicyChange::Kind kind>
Action decode_policy_change(Arguments& arguments, Options& options) {
  ring::PolicyChange change;
  change.kind = kind;
  change.keep_old = arguments.flag(protocol::keep_old);
  change.if_current = arguments.flag(protocol::if_current);
  change.user.expires_ms = read_expiry(arguments, protocol::token_expires_ms);
  change.user.previous_expires_ms = read_expiry(arguments, protocol::previous_expires_ms);
  change.user.name = arguments.bytes(protocol::user_name);
  if (arguments.has(protocol::token_hash)) change.user.token = read_token_hash(arguments, protocol::token_hash);
  if (arguments.has(protocol::previous_token_hash))
    change.user.previous_token = read_token_hash(arguments, protocol::previous_token_hash);
  change.user.grants = read_grants(arguments);
  return op::Direct{port::PolicyRequest{std::move(change), options.timeout}};
}

}  // namespace

std::span<const Handler> user_handlers() {
  using Edit = ring::PolicyChange::Kind;
  static constexpr Handler handlers[]{
      {protocol::method("cluster.finish_upgrade"), decode_policy_change<Edit::finish_upgrade>},
      {protocol::method("user.list"), decode_direct<port::UsersRequest>},
      {protocol::method("user.add"), decode_policy_change<Edit::add>},
      {protocol::method("user.grant"), decode_policy_change<Edit::grant>},
      {protocol::method("user.revoke"), decode_policy_change<Edit::revoke>},
      {protocol::method("user.rotate"), decode_policy_change<Edit::rotate>},
      {protocol::method("user.remove"), decode_policy_change<Edit::remove>},
  };
  return handlers;
}

}  // namespace starling::gateway
