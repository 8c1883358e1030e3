#include "gateway/redis/connection.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "gateway/operation/names.hpp"
#include "gateway/redis/command_table.hpp"
#include "redis/glob.hpp"

namespace starling::gateway::redis {

const Bytes& bucket_of(int database) {
  static const auto buckets = [] {
    std::array<Bytes, databases> all;
    for (int number = 0; number < databases; ++number) all.at(number) = format::redis_bucket(number);
    return all;
  }();
  return buckets.at(database);
}

std::unexpected<Error> unknown_subcommand(const Words& words, std::string_view known) {
  return fail(ErrorCode::unsupported,
              fmt::format("unknown subcommand or wrong number of arguments for {}: Starling supports {}",
                          gateway::quoted(words[1]), known));
}

}  // namespace starling::gateway::redis

namespace starling::gateway::redis::connection_commands {

namespace {

using Field = std::pair<std::string_view, std::string_view>;

constexpr std::size_t name_bytes_max = 1024;

/// A token identifies its user. A name other than Redis's "default" must agree with it, or the pair counts as a wrong
/// token.
Result<> log_in(Connection& connection, BytesView user, BytesView token) {
  const TokenHash hash = hash_token(token);
  const Account* account = connection.channel.gateway().access.with_token(hash);
  const bool agrees = account == nullptr || user.empty() || user == "default" || user == account->name;
  Guard& guard = connection.channel.guard();
  guard.present(agrees ? hash : hash_token(fmt::format("{} {}", user, token)));
  return guard.check_login("auth");
}

Bytes wrong_password(const Error& error) {
  if (error.code != ErrorCode::unauthenticated) return resp::error(error);
  return resp::error("WRONGPASS", "invalid username-password pair: " + error.message);
}

Result<Bytes> set_name(Bytes& name, const Bytes& text) {
  if (!std::ranges::all_of(text, [](char byte) { return byte >= '!' && byte <= '~'; }))
    return fail(ErrorCode::invalid, "Client names cannot contain spaces, newlines or special characters.");
  if (text.size() > name_bytes_max)
    return fail(ErrorCode::invalid, fmt::format("a client name has at most {} bytes", name_bytes_max));
  name = text;
  return resp::ok;
}

Bytes greeting(const Connection& connection) {
  const auto fields = std::to_array<std::pair<std::string_view, Bytes>>({
      {"server", resp::bulk("redis")},
      {"version", resp::bulk(redis_version)},
      {"proto", resp::integer(std::to_underlying(connection.version))},
      {"id", resp::integer(connection.id)},
      {"mode", resp::bulk("standalone")},
      {"role", resp::bulk(connection.is_master() ? "master" : "replica")},
      {"modules", resp::array(0)},
  });
  Bytes reply = resp::map(connection.version, fields.size());
  for (const auto& [name, value] : fields) reply.append(resp::bulk(name)).append(value);
  return reply;
}

/// Returns an item of COMMAND: name, arity, flags, first key, last key, key step, and four empty lists.
Bytes describe(const Command& one) {
  const KeyCommand keys = one.key != nullptr ? *one.key : KeyCommand{.first_key = 0, .last_key = 0, .key_step = 0};
  return fmt::format("*10\r\n{}:{}\r\n*1\r\n+{}\r\n:{}\r\n:{}\r\n:{}\r\n*0\r\n*0\r\n*0\r\n*0\r\n", resp::bulk(one.name),
                     one.arity, one.needs == Permission::write ? "write" : "readonly", keys.first_key, keys.last_key,
                     keys.key_step);
}

}  // namespace

Result<Bytes> auth(Connection& connection, const Words& words) {
  if (words.size() > 3) return resp::syntax_error();
  const auto verdict = log_in(connection, words.size() == 3 ? words[1] : BytesView(), words.back());
  return verdict ? resp::ok : wrong_password(verdict.error());
}

Result<Bytes> hello(Connection& connection, const Words& words) {
  const auto version = words.size() > 1 ? to_integer(words[1]) : std::to_underlying(connection.version);
  if (!version) return fail(ErrorCode::invalid, "Protocol version is not an integer or out of range");
  if (version != 2 && version != 3) return resp::error("NOPROTO", "unsupported protocol version");
  Bytes name = connection.name;
  Operands login;
  for (std::size_t at = 2; at < words.size(); ++at) {
    const Bytes option = lowercase(words[at]);
    if (option == "auth" && at + 2 < words.size()) {
      login = Operands(words).subspan(at + 1, 2);
      at += 2;
    } else if (option == "setname" && at + 1 < words.size()) {
      if (auto named = set_name(name, words[++at]); !named) return named;
    } else {
      return fail(ErrorCode::invalid, "Syntax error in HELLO option " + gateway::quoted(words[at]));
    }
  }
  if (!login.empty())
    if (auto verdict = log_in(connection, login[0], login[1]); !verdict) return wrong_password(verdict.error());
  if (auto verdict = connection.channel.guard().check_login("hello"); !verdict) return std::unexpected(verdict.error());
  connection.name = std::move(name);
  connection.version = static_cast<resp::Version>(*version);
  return greeting(connection);
}

/// A site has no one address, and no offset.
Result<Bytes> role(Connection& connection, const Words&) {
  if (connection.is_master()) return resp::array(3) + resp::bulk("master") + resp::integer(0) + resp::array(0);
  return resp::array(5) + resp::bulk("slave") + resp::bulk("") + resp::integer(0) + resp::bulk("connected") +
         resp::integer(0);
}

Result<Bytes> select(Connection& connection, const Words& words) {
  const auto database = to_integer(words[1]);
  if (!database) return resp::not_an_integer();
  if (*database < 0 || *database >= databases) return fail(ErrorCode::invalid, "DB index is out of range");
  connection.database = static_cast<int>(*database);
  return resp::ok;
}

Result<Bytes> client(Connection& connection, const Words& words) {
  const auto is = [&](std::string_view name, std::size_t size) {
    return words.size() == size && lowercase(words[1]) == name;
  };
  if (is("id", 2)) return resp::integer(connection.id);
  if (is("getname", 2)) return connection.name.empty() ? resp::null(connection.version) : resp::bulk(connection.name);
  if (is("setname", 3)) return set_name(connection.name, words[2]);
  if (is("setinfo", 4)) return resp::ok;
  return unknown_subcommand(words, "CLIENT ID, GETNAME, SETNAME and SETINFO");
}

Result<Bytes> ping(Connection& connection, const Words& words) {
  if (words.size() > 2) return resp::wrong_arity("ping");
  if (auto serves = connection.server.check_quorums(); !serves) return std::unexpected(serves.error());
  return words.size() == 2 ? echo(connection, words) : "+PONG\r\n";
}

Result<Bytes> echo(Connection&, const Words& words) { return resp::bulk(words[1]); }

Result<Bytes> acknowledge(Connection&, const Words&) { return resp::ok; }

Result<Bytes> time(Connection& connection, const Words&) {
  const std::uint64_t ms = connection.channel.gateway().wall_time().unix_ms;
  return resp::array(2) + resp::bulk(std::to_string(ms / 1000)) + resp::bulk(std::to_string(ms % 1000 * 1000));
}

Result<Bytes> config(Connection& connection, const Words& words) {
  if (words.size() < 3 || lowercase(words[1]) != "get")
    return unknown_subcommand(words, "only CONFIG GET, and never evicts keys");
  const std::string database_count = std::to_string(databases);
  Bytes pairs;
  std::size_t count = 0;
  for (const Field& setting : {Field{"appendonly", "yes"},
                               {"databases", database_count},
                               {"maxmemory", "0"},
                               {"maxmemory-policy", "noeviction"},
                               {"save", ""},
                               {"timeout", "0"}}) {
    const auto selects = [&](const Bytes& pattern) { return glob_matches(lowercase(pattern), setting.first); };
    if (std::ranges::none_of(Operands(words).subspan(2), selects)) continue;
    pairs.append(resp::bulk(setting.first)).append(resp::bulk(setting.second));
    ++count;
  }
  return resp::map(connection.version, count) + pairs;
}

Result<Bytes> command(Connection& connection, const Words& words) {
  const Bytes subcommand = words.size() > 1 ? lowercase(words[1]) : "info";
  if (subcommand == "count" && words.size() == 2) return resp::integer(commands().size());
  if (subcommand == "docs") return resp::map(connection.version, 0);
  if (subcommand != "info") return unknown_subcommand(words, "COMMAND COUNT, DOCS and INFO");
  Bytes reply = resp::array(words.size() > 2 ? words.size() - 2 : commands().size());
  if (words.size() <= 2)
    for (const Command& one : commands()) reply += describe(one);
  for (std::size_t at = 2; at < words.size(); ++at) {
    const Command* one = find_command(words[at]);
    reply += one != nullptr ? describe(*one) : resp::null(connection.version);
  }
  return reply;
}

}  // namespace starling::gateway::redis::connection_commands
