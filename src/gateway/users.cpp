#include "gateway/users.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "gateway/describe.hpp"

namespace starling::gateway {

namespace {

struct Role {
  std::string_view name;
  bool ring::Grants::*granted;
};
constexpr std::array roles{Role{"monitor", &ring::Grants::monitor}, Role{"backup", &ring::Grants::backup},
                           Role{"admin", &ring::Grants::admin}};

/// Never quotes the text: a caller may have sent the token itself by mistake.
TokenHash read_token_hash(Arguments& arguments, BytesView encoded, std::string_view what) {
  const BytesView hex = arguments.bytes(encoded, what);
  TokenHash hash{};
  bool valid = hex.size() == 2 * hash.size();
  for (std::size_t i = 0; valid && i < hash.size(); ++i) {
    const char* digits = hex.data() + 2 * i;
    valid = std::from_chars(digits, digits + 2, hash[i], 16).ptr == digits + 2;
  }
  if (!valid)
    arguments.fail(ErrorCode::invalid, fmt::format("{} must be the 64 hex digits of a BLAKE2b-256 hash", what));
  return hash;
}

std::set<Bytes> read_set(Arguments& arguments, std::string_view option) {
  std::set<Bytes> names;
  if (const BytesView encoded = arguments.option(option); !encoded.empty())
    for (const BytesView item : arguments.items(encoded, option, ring::policy_bytes_max / 2))
      names.emplace(arguments.bytes(item, "a bucket or role"));
  return names;
}

ring::Grants read_grants(Arguments& arguments) {
  ring::Grants grants{.read = read_set(arguments, "read"),
                      .write = read_set(arguments, "write"),
                      .read_all = arguments.flag("read_all"),
                      .write_all = arguments.flag("write_all")};
  std::set<Bytes> named = read_set(arguments, "roles");
  for (const Role& role : roles) grants.*role.granted = named.erase(Bytes(role.name)) > 0;
  if (!named.empty())
    arguments.fail(ErrorCode::invalid,
                   fmt::format("there is no role {}: use monitor, backup or admin", gateway::quoted(*named.begin())));
  return grants;
}

void pack_user(wire::Packer& packer, const ring::User& user) {
  const ring::Grants& grants = user.grants;
  Fields fields(packer, user.previous_token ? 8 : 7);
  fields.text("name", user.name);
  fields.array("read", grants.read.size());
  for (const Bytes& bucket : grants.read) wire::pack_bin(packer, bucket);
  fields.array("write", grants.write.size());
  for (const Bytes& bucket : grants.write) wire::pack_bin(packer, bucket);
  fields.boolean("read_all", grants.read_all);
  fields.boolean("write_all", grants.write_all);
  const auto granted = [&](const Role& role) { return grants.*role.granted; };
  fields.array("roles", static_cast<std::size_t>(std::ranges::count_if(roles, granted)));
  for (const Role& role : roles)
    if (granted(role)) wire::pack_str(packer, role.name);
  fields.text("token_hash", fmt::format("{:02x}", fmt::join(user.token, "")));
  if (user.previous_token)
    fields.text("previous_token_hash", fmt::format("{:02x}", fmt::join(*user.previous_token, "")));
}

}  // namespace

port::PolicyRequest read_policy_change(Arguments& arguments, ring::PolicyChange::Kind kind) {
  using Kind = ring::PolicyChange::Kind;
  ring::PolicyChange change;
  change.kind = kind;
  change.keep_old = arguments.flag("keep_old");
  if (kind != Kind::finish_upgrade) change.user.name = arguments.bytes(arguments.positional(0), "a user's name");
  if (kind == Kind::add || kind == Kind::rotate)
    change.user.token = read_token_hash(arguments, arguments.positional(1), "token_hash");
  if (const BytesView previous = arguments.option("previous_token_hash"); !previous.empty())
    change.user.previous_token = read_token_hash(arguments, previous, "previous_token_hash");
  change.user.grants = read_grants(arguments);
  return {std::move(change), arguments.timeout()};
}

void pack_policy_reply(wire::Packer& packer, const port::PolicyReply& reply) {
  Fields fields(packer, 3);
  fields.natural("epoch", reply.epoch.value);
  fields.boolean("changed", reply.changed);
  fields.array("unaware", reply.unaware.size());
  for (const std::string& name : reply.unaware) wire::pack_str(packer, name);
}

void pack_users(wire::Packer& packer, const port::UsersReply& reply) {
  Fields(packer, 1).array("users", reply.users.size());
  for (const ring::User& user : reply.users) pack_user(packer, user);
}

std::string summary_of(const ring::User& user) {
  std::string text = user.name;
  for (const Role& role : roles)
    if (user.grants.*role.granted) text.append(" ").append(role.name);
  if (user.grants.write_all) text += " write_all";
  if (user.grants.read_all) text += " read_all";
  for (const Bytes& bucket : user.grants.write) text.append(" write=").append(bucket);
  for (const Bytes& bucket : user.grants.read) text.append(" read=").append(bucket);
  return text;
}

}  // namespace starling::gateway
