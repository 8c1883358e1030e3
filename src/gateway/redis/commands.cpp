#include "gateway/redis/commands.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "gateway/arguments.hpp"

namespace starling::gateway::redis {

/// Lists the busiest commands first: the table is searched in order.
std::span<const Command> commands() {
  using enum Command::Kind;
  using Combine = Command::Combine;
  namespace key = key_commands;
  namespace own = connection_commands;
  static constexpr auto table = std::to_array<Command>({
      {"get", 2, read, key::get},
      {"set", -3, write, key::set},
      {"incr", 2, write, key::increment},
      {"incrby", 3, write, key::increment},
      {"decr", 2, write, key::increment},
      {"decrby", 3, write, key::increment},
      {"incrbyfloat", 3, write, key::increment_float},
      {"setnx", 3, write, key::setnx},
      {"setex", 4, write, key::setex},
      {"psetex", 4, write, key::setex},
      {"getset", 3, write, key::getset},
      {"getdel", 2, write, key::getdel},
      {"getex", -2, write, key::getex},
      {"append", 3, write, key::append},
      {"delifeq", 3, write, key::delifeq},
      {"strlen", 2, read, key::length},
      {"type", 2, read, key::type},
      {"expire", -3, write, key::expire},
      {"pexpire", -3, write, key::expire},
      {"expireat", -3, write, key::expire},
      {"pexpireat", -3, write, key::expire},
      {"persist", 2, write, key::persist},
      {"ttl", 2, read, key::ttl},
      {"pttl", 2, read, key::ttl},
      {"expiretime", 2, read, key::ttl},
      {"pexpiretime", 2, read, key::ttl},
      {"mget", -2, read, key::get, 1, Combine::array},
      {"mset", -3, write, key::set, 2, Combine::ok},
      {"del", -2, write, key::del, 1, Combine::count},
      {"unlink", -2, write, key::del, 1, Combine::count},
      {"exists", -2, read, key::exists, 1, Combine::count},
      {"watch", -2, watch, key::exists, 1, Combine::ok},
      {"multi", 1, multi},
      {"exec", 1, exec},
      {"discard", 1, discard},
      {"scan", -2, list},
      {"keys", 2, list},
      {"dbsize", 1, list},
      {"flushdb", -1, flush},
      {"flushall", -1, flush},
      {.name = "unwatch", .arity = 1, .kind = unwatch, .answer = own::acknowledge},
      {"quit", -1, quit},
      {.name = "auth", .arity = -2, .kind = login, .answer = own::auth},
      {.name = "hello", .arity = -1, .kind = login, .answer = own::hello},
      {.name = "select", .arity = 2, .kind = select, .answer = own::select},
      {.name = "ping", .arity = -1, .kind = local, .answer = own::ping},
      {.name = "echo", .arity = 2, .kind = local, .answer = own::echo},
      {.name = "time", .arity = 1, .kind = local, .answer = own::time},
      {.name = "info", .arity = -1, .kind = local, .answer = own::info},
      {.name = "client", .arity = -2, .kind = local, .answer = own::client},
      {.name = "config", .arity = -2, .kind = local, .answer = own::config},
      {.name = "command", .arity = -1, .kind = local, .answer = own::command},
  });
  return table;
}

const Command* find_command(BytesView name) {
  const Bytes lower = lowercase(name);
  const auto found = std::ranges::find(commands(), BytesView(lower), &Command::name);
  return found == commands().end() ? nullptr : &*found;
}

Result<> check_usage(const Invocation& invocation) {
  const auto& [command, words] = invocation;
  if (command == nullptr)
    return fail(
        ErrorCode::unsupported,
        fmt::format("unknown command {}: it is not supported by Starling. Scripts, lists, hashes, sets, streams "
                    "and pub/sub are out of scope; docs/redis.md lists the commands",
                    gateway::quoted(words[0])));
  const bool fits = command->arity < 0 ? std::ssize(words) >= -command->arity : std::ssize(words) == command->arity;
  return fits ? Result<>() : resp::wrong_arity(command->name);
}

Bytes answer_locally(Connection& connection, const Invocation& invocation) {
  auto reply = invocation.command->answer(connection, invocation.words);
  return reply ? *std::move(reply) : resp::error(reply.error());
}

}  // namespace starling::gateway::redis
