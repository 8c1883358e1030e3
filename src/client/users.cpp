#include "starling/users.hpp"

#include "client/fields.hpp"
#include "client/policy.hpp"
#include "security/random.hpp"

namespace starling::api {
namespace {

std::set<std::string> string_set(wire::Reader& array) {
  std::set<std::string> strings;
  read_items(array, [&](wire::Reader& item) { strings.emplace(item.bytes()); });
  return strings;
}

User user_of(wire::Reader& map) {
  User user;
  read_fields(map, [&](BytesView name, wire::Reader& value) {
    if (name == "name") user.name = value.bytes();
    if (name == "read") user.grants.read = string_set(value);
    if (name == "write") user.grants.write = string_set(value);
    if (name == "read_all") user.grants.read_all = value.boolean();
    if (name == "write_all") user.grants.write_all = value.boolean();
    if (name == "roles") user.grants.roles = string_set(value);
    if (name == "token_hash") user.token_hash = value.bytes();
    if (name == "previous_token_hash" && !value.nil()) user.previous_token_hash = value.bytes();
  });
  return user;
}

Result<std::vector<User>> decode_users(wire::Reader result) {
  std::vector<User> users;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    if (name == "users") read_items(value, [&](wire::Reader& item) { users.push_back(user_of(item)); });
  });
  return checked(result, std::move(users));
}

}  // namespace

Result<PolicyReport> Client::finish_upgrade() { return change_policy(*impl_, "cluster.finish_upgrade", pack_terms); }

std::string Users::new_token() { return security::generate_token(); }

Result<std::vector<User>> Users::list(std::chrono::milliseconds timeout) {
  auto call = client_.impl_->new_call("user.list", Repeat::always, timeout);
  call->params = pack_nothing();
  return ask_cluster(*client_.impl_, std::move(call), decode_users);
}

Result<PolicyReport> Users::add(const User& user) {
  return change_policy(*client_.impl_, "user.add", std::bind_front(pack_user_add, user));
}

Result<PolicyReport> Users::grant(std::string_view name, const Grants& grants) {
  return change_policy(*client_.impl_, "user.grant", std::bind_front(pack_user_grants, name, grants));
}

Result<PolicyReport> Users::revoke(std::string_view name, const Grants& grants) {
  return change_policy(*client_.impl_, "user.revoke", std::bind_front(pack_user_grants, name, grants));
}

Result<PolicyReport> Users::rotate(std::string_view name, std::string_view token_hash, bool keep_old) {
  return change_policy(*client_.impl_, "user.rotate", std::bind_front(pack_user_rotate, name, token_hash, keep_old));
}

Result<PolicyReport> Users::remove(std::string_view name) {
  return change_policy(*client_.impl_, "user.remove", std::bind_front(pack_user_grants, name, Grants()));
}

}  // namespace starling::api
