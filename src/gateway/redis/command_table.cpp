#include "gateway/redis/command_table.hpp"

#include <algorithm>
#include <array>
#include <unordered_map>
#include <utility>

#include <fmt/format.h>

#include "gateway/operation/names.hpp"
#include "gateway/redis/info.hpp"
#include "gateway/redis/listing.hpp"
#include "gateway/redis/rename.hpp"
#include "gateway/redis/scripts.hpp"
#include "redis/encoding/refusals.hpp"

namespace starling::gateway::redis {

namespace {

/// Clients send these to find out what kind of server they have, and expect Redis's own error from a simple one.
constexpr auto probing_commands =
    std::to_array<std::string_view>({"acl", "cluster", "memory", "module", "readonly", "readwrite", "sentinel"});

std::vector<Command> all_commands() {
  using enum Command::Kind;
  constexpr Permission read = Permission::read;
  constexpr Permission write = Permission::write;
  namespace own = connection_commands;
  std::vector<Command> table{
      {"eval", -3, eval, write, find_key_command("eval")},
      {"eval_ro", -3, eval, read, find_key_command("eval_ro")},
      {"evalsha", -3, evalsha, write, find_key_command("eval")},
      {"evalsha_ro", -3, evalsha, read, find_key_command("eval_ro")},
      {"watch", -2, watch, read, find_key_command("exists")},
      {"multi", 1, multi},
      {"exec", 1, exec},
      {"discard", 1, discard},
      {"quit", -1, quit},
      {"script", -2, job, read, {}, manage_scripts},
      {"scan", -2, job, read, {}, list_keys},
      {"keys", 2, job, read, {}, list_keys},
      {"randomkey", 1, job, read, {}, pick_key},
      {"dbsize", 1, job, read, {}, count_keys},
      {"flushdb", -1, job, write, {}, flush_keys},
      {"flushall", -1, job, write, {}, flush_keys},
      {"rename", 3, job, write, {}, rename_key},
      {"renamenx", 3, job, write, {}, rename_key},
      {"copy", -3, job, write, {}, copy_key},
      {.name = "info", .arity = -1, .kind = job, .start = gather_info, .answer = local_info},
      {.name = "unwatch", .arity = 1, .kind = unwatch, .answer = own::acknowledge},
      {.name = "auth", .arity = -2, .kind = login, .answer = own::auth},
      {.name = "hello", .arity = -1, .kind = login, .answer = own::hello},
      {.name = "select", .arity = 2, .kind = select, .answer = own::select},
      {.name = "ping", .arity = -1, .kind = local, .answer = own::ping},
      {.name = "role", .arity = 1, .kind = local, .answer = own::role},
      {.name = "echo", .arity = 2, .kind = local, .answer = own::echo},
      {.name = "time", .arity = 1, .kind = local, .answer = own::time},
      {.name = "client", .arity = -2, .kind = local, .answer = own::client},
      {.name = "config", .arity = -2, .kind = local, .answer = own::config},
      {.name = "command", .arity = -1, .kind = local, .answer = own::command},
  };
  for (const KeyCommand& one : key_commands())
    if (std::ranges::count(table, one.name, &Command::name) == 0)
      table.push_back({one.name, one.arity, key, one.writes ? write : read, &one});
  std::ranges::sort(table, {}, &Command::name);
  return table;
}

/// Hashes and compares the names of commands.
struct IgnoringCase {
  static char lower(char letter) {
    return letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter - 'A' + 'a') : letter;
  }
  std::size_t operator()(BytesView name) const {
    std::size_t hash = 0;
    for (const char letter : name) hash = hash * 31 + static_cast<std::size_t>(lower(letter));
    return hash;
  }
  bool operator()(BytesView a, BytesView b) const { return std::ranges::equal(a, b, {}, lower, lower); }
};

auto commands_by_name() {
  std::unordered_map<BytesView, const Command*, IgnoringCase, IgnoringCase> by_name;
  for (const Command& command : commands()) by_name.emplace(command.name, &command);
  return by_name;
}

}  // namespace

std::span<const Command> commands() {
  static const std::vector<Command> table = all_commands();
  return table;
}

const Command* find_command(BytesView name) {
  static const auto by_name = commands_by_name();
  const auto found = by_name.find(name);
  return found == by_name.end() ? nullptr : found->second;
}

Result<> check_usage(const Invocation& invocation) {
  const auto& [command, words, reply] = invocation;
  if (command == nullptr)
    return fail(
        std::ranges::count(probing_commands, lowercase(words[0])) > 0 ? ErrorCode::invalid : ErrorCode::unsupported,
        fmt::format("unknown command {}: it is {}. Pub/sub, streams, HyperLogLog, geo, "
                    "blocking commands and eviction are out of scope",
                    gateway::quoted(words[0]), refusal::command));
  const bool fits = command->arity < 0 ? std::ssize(words) >= -command->arity : std::ssize(words) == command->arity;
  return fits ? Result<>() : resp::wrong_arity(command->name);
}

Bytes answer_locally(Connection& connection, const Invocation& invocation) {
  auto reply = invocation.command->answer(connection, invocation.words);
  return reply ? *std::move(reply) : resp::error(reply.error());
}

}  // namespace starling::gateway::redis
