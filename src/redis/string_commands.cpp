#include <array>

#include "redis/call.hpp"

namespace starling::redis {

namespace {

/// One of several options that exclude each other. The name is empty if none was given.
struct Choice {
  Bytes name{};
  std::size_t operand{};  ///< its position
};

/// Of SET and GETEX.
struct SetOptions {
  Choice condition{};
  Choice lifetime{};
  bool get{};
};

SetOptions parse_set_options(Call& call) {
  const bool sets = call.name() == "set";
  SetOptions options;
  for (std::size_t at = sets ? 3 : 2; at < call.size(); ++at) {
    const Bytes name = lowercase(call.words[at]);
    if (sets && name == "get") {
      options.get = true;
      continue;
    }
    const bool timed = name == "ex" || name == "px" || name == "exat" || name == "pxat";
    const bool conditional = sets && (name == "nx" || name == "xx" || name == "ifeq");
    Choice& choice = conditional ? options.condition : options.lifetime;
    call.require(timed || conditional || name == (sets ? "keepttl" : "persist"));
    call.require(choice.name.empty() || choice.name == name);
    if (timed || name == "ifeq") ++at;
    if (!call.require(at < call.size())) return {};
    choice = {name, at};
  }
  return options;
}

Expiry expiry_of(Call& call, const Choice& lifetime) {
  if (lifetime.name.empty()) return {};
  if (lifetime.name == "keepttl") return {Expiry::Kind::keep};
  if (lifetime.name == "persist") return {Expiry::Kind::never};
  return call.expiry(lifetime.operand, lifetime.name, 1);
}

/// Returns nothing if the key is absent or has another type.
std::optional<BytesView> string_in(Entry& entry) {
  return entry.type() == ValueType::string ? std::optional(entry.value()) : std::nullopt;
}

Bytes assign_string(Call& call, BytesView value, const SetOptions& options) {
  const Choice& condition = options.condition;
  const bool compares = condition.name == "ifeq";
  const Expiry expiry = expiry_of(call, options.lifetime);
  if (options.get || compares) call.require_type(ValueType::string);
  if (!call.require(check_string_size(value.size()))) return call.error;
  const bool applies = compares ? string_in(call.entry) == call.words[condition.operand]
                                : condition.name.empty() || call.entry.exists() == (condition.name == "xx");
  Bytes reply = options.get ? call.bulk(string_in(call.entry)) : applies ? resp::ok : call.null();
  if (applies) {
    call.entry.assign(ValueType::string, Bytes(value));
    call.entry.set_expiry(expiry);
  }
  return reply;
}

Result<Bytes> string_get(Call& call) {
  return call.require_type(ValueType::string) ? call.bulk(string_in(call.entry)) : call.error;
}

Result<Bytes> mget(Call& call) {
  Bytes reply = resp::array(call.size() - 1);
  for (std::size_t at = 1; at < call.size(); ++at) call.append(reply, string_in(call.entry));
  return reply;
}

Result<Bytes> string_length(Call& call) {
  return call.require_type(ValueType::string) ? resp::integer(call.entry.value_bytes()) : call.error;
}

Result<Bytes> getrange(Call& call) {
  const std::int64_t start = call.integer(2);
  const std::int64_t end = call.integer(3);
  if (!call.require_type(ValueType::string)) return call.error;
  if (start < 0 && start > end) return resp::bulk("");
  const Positions range = Positions::in_string(start, end, call.entry.value_bytes());
  return call.bulk(call.entry.value().substr(range.first, range.size()));
}

Result<Bytes> string_set(Call& call) { return assign_string(call, call.words[2], parse_set_options(call)); }

Result<Bytes> setex(Call& call) { return assign_string(call, call.words[3], {.lifetime = {Bytes(call.name()), 2}}); }

Result<Bytes> getset(Call& call) { return assign_string(call, call.words[2], {.get = true}); }

Result<Bytes> mset(Call& call) {
  if (call.size() % 2 == 0) return resp::wrong_arity(call.name());
  return assign_string(call, call.words.back(), {});
}

Result<Bytes> setnx(Call& call) {
  if (call.size() % 2 == 0) return resp::wrong_arity(call.name());
  const bool applied = assign_string(call, call.words.back(), {.condition = {"nx"}}) == resp::ok;
  return call.failed() ? call.error : resp::integer(applied);
}

Result<Bytes> string_append(Call& call) {
  call.require_type(ValueType::string);
  if (!call.require(check_string_size(call.entry.value_bytes() + call.words[2].size()))) return call.error;
  return resp::integer(call.entry.modify_string().append(call.words[2]).size());
}

Result<Bytes> setrange(Call& call) {
  const std::int64_t offset = call.integer(2);
  const BytesView patch = call.words[3];
  call.require(offset >= 0, "offset is out of range");
  if (!call.require_type(ValueType::string)) return call.error;
  if (!patch.empty()) {
    if (!call.require(check_string_size(offset + patch.size()))) return call.error;
    call.entry.modify_string(offset + patch.size()).replace(offset, patch.size(), patch);
  }
  return resp::integer(call.entry.value_bytes());
}

Result<Bytes> incrby(Call& call) {
  const std::int64_t amount = call.size() == 2 ? 1 : call.integer(2);
  const bool subtracts = call.name().starts_with("decr");
  call.require(!subtracts || amount != INT64_MIN, "decrement would overflow");
  if (!call.require_type(ValueType::string)) return call.error;
  const auto before = to_integer(string_in(call.entry).value_or("0"));
  if (!before) return resp::not_an_integer();
  const Bytes sum = call.integer_sum(*before, subtracts ? -amount : amount);
  if (call.failed()) return call.error;
  call.entry.assign(ValueType::string, sum);
  return ":" + sum + "\r\n";
}

Result<Bytes> incrbyfloat(Call& call) {
  call.require_type(ValueType::string);
  const auto before = call.parse_float(string_in(call.entry).value_or("0"));
  const auto addend = call.parse_float(call.words[2]);
  if (!call.require(before && addend, "value is not a valid float")) return call.error;
  const Bytes sum = call.float_sum(*before, *addend);
  if (call.failed()) return call.error;
  call.entry.assign(ValueType::string, sum);
  return resp::bulk(sum);
}

Result<Bytes> delifeq(Call& call) {
  if (!call.require_type(ValueType::string)) return call.error;
  const bool equal = string_in(call.entry) == call.words[2];
  if (equal) call.entry.remove();
  return resp::integer(equal);
}

Result<Bytes> getdel(Call& call) {
  auto reply = string_get(call);
  if (!call.failed()) call.entry.remove();
  return reply;
}

Result<Bytes> getex(Call& call) {
  const Choice lifetime = parse_set_options(call).lifetime;
  auto reply = string_get(call);
  if (!call.entry.exists() || lifetime.name.empty()) return reply;
  const Expiry expiry = expiry_of(call, lifetime);
  if (call.failed()) return call.error;
  if (expiry.kind != Expiry::Kind::never || call.entry.expires(Expiry::Kind::at)) call.entry.set_expiry(expiry);
  return reply;
}

}  // namespace

std::span<const KeyCommand> string_commands() {
  static constexpr auto rows = std::to_array<KeyCommand>({
      {"get", 2, false, string_get},
      {"mget", -2, false, mget, 1, -1, 1, KeyCommand::Spread::array},
      {"strlen", 2, false, string_length},
      {"getrange", 4, false, getrange},
      {"substr", 4, false, getrange},
      {"set", -3, true, string_set},
      {"setex", 4, true, setex},
      {"psetex", 4, true, setex},
      {"getset", 3, true, getset},
      {"mset", -3, true, mset, 1, -1, 2, KeyCommand::Spread::ok},
      {"setnx", 3, true, setnx},
      {"msetnx", -3, true, setnx, 1, -1, 2},
      {"append", 3, true, string_append},
      {"setrange", 4, true, setrange},
      {"incr", 2, true, incrby},
      {"decr", 2, true, incrby},
      {"incrby", 3, true, incrby},
      {"decrby", 3, true, incrby},
      {"incrbyfloat", 3, true, incrbyfloat},
      {"delifeq", 3, true, delifeq},
      {"getdel", 2, true, getdel},
      {"getex", -2, true, getex},
  });
  return rows;
}

}  // namespace starling::redis
