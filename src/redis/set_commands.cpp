#include <array>

#include "redis/collection_commands.hpp"

namespace starling::redis {

namespace {

/// Also serves the union, intersection and difference of a set with itself.
Result<Bytes> smembers(Call& call) {
  Elements* set = call.open(ValueType::set);
  if (set == nullptr) return call.error;
  const std::size_t count = call.name() == "sdiff" && call.size() > 2 ? 0 : set->size();
  Bytes reply = resp::set(call.version, count);
  for (std::size_t position = 0; position < count; ++position) call.append(reply, set->at(position).name);
  return reply;
}

Result<Bytes> smismember(Call& call) {
  Elements* set = call.open(ValueType::set);
  if (set == nullptr) return call.error;
  Bytes reply = resp::array(call.size() - 2);
  for (const BytesView member : call.words.subspan(2)) reply += resp::integer(set->find(member).has_value());
  return reply;
}

Result<Bytes> sadd(Call& call) {
  Elements* set = call.open(ValueType::set);
  if (set == nullptr) return call.error;
  std::int64_t added = 0;
  for (const BytesView member : call.words.subspan(2)) added += set->put(member);
  return resp::integer(added);
}

Result<Bytes> spop(Call& call) {
  call.require(call.size() <= 3);
  const bool counted = call.size() == 3;
  const std::size_t count = counted ? call.count(2) : 1;
  Elements* set = call.open(ValueType::set);
  if (set == nullptr) return call.error;
  if (!counted && set->empty()) return call.null();
  const auto positions = sample_positions(call, set->size(), count);
  Bytes reply = counted ? resp::set(call.version, positions.size()) : Bytes();
  for (const std::size_t position : positions) call.append(reply, set->at(position).name);
  set->erase_each(positions);
  return reply;
}

}  // namespace

std::span<const KeyCommand> set_commands() {
  using enum KeyCommand::Spread;
  static constexpr auto rows = std::to_array<KeyCommand>({
      {"smembers", 2, false, smembers},
      {"sunion", -2, false, smembers, 1, -1, 1, set_union},
      {"sinter", -2, false, smembers, 1, -1, 1, set_intersection},
      {"sdiff", -2, false, smembers, 1, -1, 1, set_difference},
      {"scard", 2, false, count_elements},
      {"sismember", 3, false, has_element},
      {"smismember", -3, false, smismember},
      {"srandmember", -2, false, random_elements},
      {"sscan", -3, false, scan_elements},
      {"sadd", -3, true, sadd},
      {"srem", -3, true, remove_elements},
      {"spop", -2, true, spop},
      {"smove", 4, true, has_element, 1, 2},  // a move into the same set changes nothing
  });
  return rows;
}

}  // namespace starling::redis
