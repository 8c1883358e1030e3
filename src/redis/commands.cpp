#include "redis/commands.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <unordered_map>

#include <fmt/format.h>

#include "redis/call.hpp"

namespace starling::redis {

namespace {

constexpr auto commands_of_0_4_0 = std::to_array<std::string_view>(
    {"append",     "decr",  "decrby",  "del",     "delifeq",   "exists",      "expire", "expireat",
     "expiretime", "get",   "getdel",  "getex",   "getset",    "incr",        "incrby", "incrbyfloat",
     "mget",       "mset",  "persist", "pexpire", "pexpireat", "pexpiretime", "psetex", "pttl",
     "set",        "setex", "setnx",   "strlen",  "ttl",       "type",        "unlink"});

/// Removes the first line of an integer, bulk string or aggregate, and returns its number.
std::size_t take_reply_header(BytesView& reply) {
  const BytesView line = reply.substr(0, reply.find('\r'));
  reply.remove_prefix(std::min(line.size() + 2, reply.size()));
  return line.empty() ? 0 : to_integer(line.substr(1)).value_or(0);
}

Bytes combine_sets(KeyCommand::Spread spread, std::span<const Bytes> replies, resp::Version version) {
  using enum KeyCommand::Spread;
  constexpr std::size_t members_max = 500'000;  // bounds the node's time and memory
  std::size_t members = 0;
  for (BytesView reply : replies) members += take_reply_header(reply);
  if (members > members_max)
    return resp::error({ErrorCode::unsupported,
                        fmt::format("the sets have more than {} members together: name fewer keys", members_max)});
  std::map<Element, std::size_t, ElementOrder> occurrences(ElementOrder{ValueType::set});
  for (const Bytes& reply : replies) {
    BytesView rest = reply;
    take_reply_header(rest);
    while (!rest.empty()) {
      const std::size_t bytes = take_reply_header(rest);
      const Element member{rest.substr(0, bytes)};
      rest.remove_prefix(std::min(member.name.size() + 2, rest.size()));
      if (spread == set_union || &reply == replies.data() || occurrences.contains(member)) ++occurrences[member];
    }
  }
  const std::size_t wanted = spread == set_intersection ? replies.size() : 1;
  if (spread != set_union) std::erase_if(occurrences, [&](const auto& member) { return member.second != wanted; });
  Bytes combined = resp::set(version, occurrences.size());
  for (const auto& [member, count] : occurrences) resp::append_bulk(combined, member.name);
  return combined;
}

}  // namespace

std::span<const KeyCommand> key_commands() {
  static const std::vector<KeyCommand> table = [] {
    std::vector<KeyCommand> rows;
    for (const auto part : {generic_commands(), string_commands(), bit_commands(), hash_commands(), set_commands(),
                            zset_commands(), list_commands(), script_commands()})
      rows.insert(rows.end(), part.begin(), part.end());
    for (KeyCommand& row : rows) row.needs_upgrade = std::ranges::count(commands_of_0_4_0, row.name) == 0;
    std::ranges::sort(rows, {}, &KeyCommand::name);
    return rows;
  }();
  return table;
}

const KeyCommand* find_key_command(std::string_view name) {
  static const auto by_name = [] {
    std::unordered_map<std::string_view, const KeyCommand*> index;
    for (const KeyCommand& command : key_commands()) index.emplace(command.name, &command);
    return index;
  }();
  const auto found = by_name.find(name);
  return found != by_name.end() ? found->second : nullptr;
}

Result<std::size_t> counted_keys(std::span<const BytesView> words) {
  const bool script = words[0].starts_with("eval");
  const auto count = to_integer(words[script ? 2 : 1]);
  const bool too_many = count > std::ssize(words) - 3;
  if (script) {
    if (!count) return resp::not_an_integer();
    if (too_many) return fail(ErrorCode::invalid, "Number of keys can't be greater than number of args");
    if (*count < 0) return fail(ErrorCode::invalid, "Number of keys can't be negative");
  } else {
    if (count.value_or(0) < 1) return fail(ErrorCode::invalid, "numkeys should be greater than 0");
    if (too_many) return resp::syntax_error();
  }
  return *count;
}

Result<std::vector<std::size_t>> key_positions(const KeyCommand& command, const Words& words) {
  Positions keys{static_cast<std::size_t>(command.first_key),
                 command.last_key < 0 ? words.size() : command.last_key + 1};
  if (command.first_key == 0) {
    Items views(words.begin(), words.end());
    views[0] = command.name;
    const auto count = counted_keys(views);
    if (!count) return std::unexpected(count.error());
    keys.first = command.is_script() ? 3 : 2;
    keys.last = keys.first + *count;
  }
  const bool with_values = command.key_step == 2;
  if (with_values && keys.size() % 2 != 0) return resp::wrong_arity(command.name);
  std::vector<std::size_t> positions;
  for (std::size_t at = keys.first; at < keys.last; ++at) {
    positions.push_back(at);
    if (!with_values) continue;
    if (const auto fits = check_string_size(words[++at].size()); !fits) return std::unexpected(fits.error());
  }
  return positions;
}

Bytes combine_replies(const KeyCommand& command, std::span<const Bytes> replies, resp::Version version) {
  using enum KeyCommand::Spread;
  for (const Bytes& reply : replies)
    if (reply.starts_with('-')) return reply;
  if (replies.size() == 1 || command.spread == refused || command.spread == ok) return replies.front();
  if (command.spread != sum && command.spread != array) return combine_sets(command.spread, replies, version);
  std::size_t total = 0;
  std::size_t bytes = 0;
  std::vector<BytesView> items(replies.begin(), replies.end());
  for (BytesView& item : items) {
    total += take_reply_header(item);
    bytes += item.size();
  }
  if (command.spread == sum) return resp::integer(total);
  Bytes combined = resp::array(total);
  combined.reserve(combined.size() + bytes);  // growing would take up to three times that
  for (const BytesView item : items) combined += item;
  return combined;
}

}  // namespace starling::redis
