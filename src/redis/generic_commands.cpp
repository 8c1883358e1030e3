#include <array>

#include <fmt/format.h>

#include "redis/call.hpp"
#include "redis/encoding/dump.hpp"
#include "wire/atomic_operation.hpp"

/// Commands for keys of any type.
namespace starling::redis {

namespace {

/// Converting a collection sorts its elements, which can be as short as a few bytes.
std::size_t conversion_steps(ValueType type, std::size_t bytes) {
  return type == ValueType::string ? bytes : 4 * bytes;
}

Result<Bytes> key_exists(Call& call) { return resp::integer(call.entry.exists() ? call.size() - 1 : 0); }

Result<Bytes> key_type(Call& call) {
  return fmt::format("+{}\r\n", call.entry.exists() ? name_of(*call.entry.type()) : "none");
}

Result<Bytes> del(Call& call) {
  const bool existed = call.entry.exists();
  call.entry.remove();
  return resp::integer(existed);
}

Result<Bytes> ttl(Call& call) {
  if (!call.entry.exists()) return resp::integer(-2);
  const auto ms = call.entry.expires(call.name().ends_with("ttl") ? Expiry::Kind::after : Expiry::Kind::at);
  if (!ms) return resp::integer(-1);
  return resp::integer(call.name().starts_with('p') ? *ms : (*ms + 500) / 1000);
}

Result<Bytes> expire(Call& call) {
  bool nx{}, xx{}, gt{}, lt{};
  for (std::size_t at = 3; at < call.size(); ++at) {
    bool* flag = call.is(at, "nx")   ? &nx
                 : call.is(at, "xx") ? &xx
                 : call.is(at, "gt") ? &gt
                 : call.is(at, "lt") ? &lt
                                     : nullptr;
    if (flag == nullptr) return fail(ErrorCode::invalid, fmt::format("Unsupported option {}", call.words[at]));
    *flag = true;
  }
  call.require(!(nx && (xx || gt || lt)), "NX and XX, GT or LT options at the same time are not compatible");
  call.require(!(gt && lt), "GT and LT options at the same time are not compatible");
  const Expiry wanted = call.expiry(2, call.name());
  if (call.failed()) return call.error;
  const auto present = call.entry.expires(wanted.kind);
  const bool applies = present ? !nx && (!gt || wanted.ms > *present) && (!lt || wanted.ms < *present)
                               : call.entry.exists() && !xx && !gt;
  if (applies) call.entry.set_expiry(wanted);
  return resp::integer(applies);
}

Result<Bytes> persist(Call& call) {
  const bool expires = call.entry.expires(Expiry::Kind::at).has_value();
  if (expires) call.entry.set_expiry({Expiry::Kind::never});
  return resp::integer(expires);
}

Result<Bytes> dump_key(Call& call) {
  const auto type = call.entry.type();
  if (!type) return call.null();
  call.work.charge(conversion_steps(*type, call.entry.value_bytes()));
  if (type != ValueType::string && call.open(*type) == nullptr) return call.error;
  return call.bulk(encode_dump(*type, call.entry.value()));
}

/// IDLETIME and FREQ only guide eviction. They are checked and have no effect, as in a Redis that evicts nothing.
Result<Bytes> restore_key(Call& call) {
  bool replaces{}, absolute{}, idle{}, frequency{};
  for (std::size_t at = 4; at < call.size(); ++at) {
    const bool has_operand = at + 1 < call.size();
    if (call.is(at, "replace")) {
      replaces = true;
    } else if (call.is(at, "absttl")) {
      absolute = true;
    } else if (call.is(at, "idletime") && has_operand && !frequency) {
      idle = call.require(call.integer(++at) >= 0, "Invalid IDLETIME value, must be >= 0");
    } else if (call.require(call.is(at, "freq") && has_operand && !idle)) {
      frequency =
          call.require(std::in_range<std::uint8_t>(call.integer(++at)), "Invalid FREQ value, must be >= 0 and <= 255");
    }
  }
  if (call.failed()) return call.error;
  if (call.entry.exists() && !replaces) return resp::error("BUSYKEY", "Target key name already exists.");
  const Expiry expiry = call.expiry(2, absolute ? "pxat" : "px");
  if (!call.require(expiry.ms >= 0, "Invalid TTL value, must be >= 0")) return call.error;

  constexpr std::size_t compression_max = 100;
  const BytesView payload = call.words[3];
  auto value = decode_dump(payload);
  if (!value) {
    const std::size_t bytes_max = std::min(compression_max * payload.size(), wire::atomic_value_bytes_max);
    call.work.charge(conversion_steps(ValueType::set, bytes_max));
    return std::unexpected(value.error().message == dump_too_large ? oversized("the value") : value.error());
  }
  call.work.charge(conversion_steps(value->type, value->bytes.size()));
  call.entry.remove();
  if (absolute && call.execution.input.time.has_passed(expiry.ms)) return resp::ok;
  call.entry.assign(value->type, std::move(value->bytes));
  if (expiry.ms != 0) call.entry.set_expiry(expiry);
  return resp::ok;
}

}  // namespace

bool ignores_value(const KeyCommand& command) {
  return command.run == key_exists || command.run == key_type || command.run == ttl;
}

std::span<const KeyCommand> generic_commands() {
  using enum KeyCommand::Spread;
  static constexpr auto rows = std::to_array<KeyCommand>({
      {"exists", -2, false, key_exists, 1, -1, 1, sum},
      {"touch", -2, false, key_exists, 1, -1, 1, sum},
      {"del", -2, true, del, 1, -1, 1, sum},
      {"unlink", -2, true, del, 1, -1, 1, sum},
      {"type", 2, false, key_type},
      {"ttl", 2, false, ttl},
      {"pttl", 2, false, ttl},
      {"expiretime", 2, false, ttl},
      {"pexpiretime", 2, false, ttl},
      {"expire", -3, true, expire},
      {"pexpire", -3, true, expire},
      {"expireat", -3, true, expire},
      {"pexpireat", -3, true, expire},
      {"persist", 2, true, persist},
      {"dump", 2, false, dump_key},
      {"restore", -4, true, restore_key},
  });
  return rows;
}

}  // namespace starling::redis
