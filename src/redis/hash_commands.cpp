#include <array>
#include <cmath>

#include "redis/collection_commands.hpp"

namespace starling::redis {

namespace {

Result<Bytes> hget(Call& call) {
  Elements* hash = call.open(ValueType::hash);
  if (hash == nullptr) return call.error;
  Bytes reply = call.name() == "hmget" ? resp::array(call.size() - 2) : Bytes();
  for (const BytesView field : call.words.subspan(2)) call.append(reply, hash->find(field));
  return reply;
}

Result<Bytes> hstrlen(Call& call) {
  Elements* hash = call.open(ValueType::hash);
  return hash != nullptr ? resp::integer(hash->find(call.words[2]).value_or("").size()) : call.error;
}

Result<Bytes> hgetall(Call& call) {
  Elements* hash = call.open(ValueType::hash);
  if (hash == nullptr) return call.error;
  const bool fields = call.name() != "hvals";
  const bool values = call.name() != "hkeys";
  Bytes reply = fields && values ? resp::map(call.version, hash->size()) : resp::array(hash->size());
  for (std::size_t position = 0; position < hash->size(); ++position) {
    const Element element = hash->at(position);
    if (fields) call.append(reply, element.name);
    if (values) call.append(reply, element.value);
  }
  return reply;
}

Result<Bytes> hset(Call& call) {
  if (call.size() % 2 != 0) return resp::wrong_arity(call.name());
  Elements* hash = call.open(ValueType::hash);
  if (hash == nullptr) return call.error;
  std::int64_t added = 0;
  for (std::size_t at = 2; at < call.size(); at += 2) added += hash->put(call.words[at], call.words[at + 1]);
  return call.name() == "hmset" ? resp::ok : resp::integer(added);
}

Result<Bytes> hsetnx(Call& call) {
  Elements* hash = call.open(ValueType::hash);
  if (hash == nullptr) return call.error;
  return resp::integer(!hash->find(call.words[2]) && hash->put(call.words[2], call.words[3]));
}

Result<Bytes> hincrby(Call& call) {
  const std::int64_t addend = call.integer(3);
  Elements* hash = call.open(ValueType::hash);
  if (hash == nullptr) return call.error;
  const auto before = to_integer(hash->find(call.words[2]).value_or("0"));
  if (!before) return fail(ErrorCode::invalid, "hash value is not an integer");
  const Bytes sum = call.integer_sum(*before, addend);
  if (call.failed()) return call.error;
  hash->put(call.words[2], sum);
  return ":" + sum + "\r\n";
}

Result<Bytes> hincrbyfloat(Call& call) {
  const auto addend = call.parse_float(call.words[3]);
  if (!addend) return fail(ErrorCode::invalid, "value is not a valid float");
  call.require(std::isfinite(*addend), "value is NaN or Infinity");
  Elements* hash = call.open(ValueType::hash);
  if (hash == nullptr) return call.error;
  const auto before = call.parse_float(hash->find(call.words[2]).value_or("0"));
  if (!before) return fail(ErrorCode::invalid, "hash value is not a float");
  const Bytes sum = call.float_sum(*before, *addend);
  if (call.failed()) return call.error;
  hash->put(call.words[2], sum);
  return resp::bulk(sum);
}

}  // namespace

std::span<const KeyCommand> hash_commands() {
  static constexpr auto rows = std::to_array<KeyCommand>({
      {"hget", 3, false, hget},
      {"hmget", -3, false, hget},
      {"hstrlen", 3, false, hstrlen},
      {"hgetall", 2, false, hgetall},
      {"hkeys", 2, false, hgetall},
      {"hvals", 2, false, hgetall},
      {"hlen", 2, false, count_elements},
      {"hexists", 3, false, has_element},
      {"hrandfield", -2, false, random_elements},
      {"hscan", -3, false, scan_elements},
      {"hset", -4, true, hset},
      {"hmset", -4, true, hset},
      {"hsetnx", 4, true, hsetnx},
      {"hincrby", 4, true, hincrby},
      {"hincrbyfloat", 4, true, hincrbyfloat},
      {"hdel", -3, true, remove_elements},
  });
  return rows;
}

}  // namespace starling::redis
