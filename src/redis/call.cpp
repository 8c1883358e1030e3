#include "redis/call.hpp"

#include <cmath>

#include <fmt/format.h>

#include "base/byte_stream.hpp"
#include "redis/encoding/refusals.hpp"
#include "redis/floats.hpp"
#include "ring/bucket_defaults.hpp"
#include "wire/atomic_operation.hpp"

namespace starling::redis {

bool Call::is(std::size_t at, std::string_view option) const {
  return at < size() && words[at].size() == option.size() && lowercase(words[at]) == option;
}

bool Call::require(bool condition, std::string_view message) {
  if (!condition && !failed()) error = resp::error("ERR", message);
  return !failed();
}

bool Call::require(const Result<>& check) {
  if (check) return !failed();
  if (!failed() && refusal::is_refusal(check.error())) refused = check.error();
  return require(false, check.error().message);
}

bool Call::require_type(ValueType type) {
  if (entry.type().value_or(type) != type && !failed()) error = resp::wrong_type;
  return !failed();
}

Elements* Call::open(ValueType type) {
  Elements* elements = require_type(type) ? entry.elements(type) : nullptr;
  require(elements != nullptr, "the key's stored value is malformed: delete or overwrite it");
  return elements;
}

std::int64_t Call::integer(std::size_t at) {
  const auto number = to_integer(words[at]);
  if (!number) require(resp::not_an_integer());
  return number.value_or(0);
}

std::int64_t Call::signed_count(std::size_t at) {
  const std::int64_t number = integer(at);
  require(number != INT64_MIN,
          "value is out of range, value must between -9223372036854775807 and 9223372036854775807");
  return failed() ? 0 : number;
}

std::size_t Call::count(std::size_t at, std::int64_t min, std::string_view message) {
  const auto number = to_integer(words[at]);
  return require(number && *number >= min, message) ? *number : 0;
}

Expiry Call::expiry(std::size_t at, std::string_view unit, std::int64_t min) {
  constexpr std::uint64_t deadline_max = (std::uint64_t{1} << 53) - 1;  // exact in JSON
  Expiry parsed{unit.ends_with("at") ? Expiry::Kind::at : Expiry::Kind::after};
  const bool relative = parsed.kind == Expiry::Kind::after;
  const std::int64_t base_ms = relative ? execution.input.time.earliest.unix_ms : 0;
  if (__builtin_mul_overflow(integer(at), unit.starts_with('p') ? 1 : 1000, &parsed.ms) || parsed.ms < min ||
      parsed.ms > INT64_MAX - base_ms)
    require(false, fmt::format("invalid expire time in '{}' command", name()));
  else if (std::cmp_greater(parsed.ms, relative ? ring::ttl_ms_max : deadline_max))  // Redis accepts these
    require(fail(ErrorCode::unsupported,
                 fmt::format("invalid expire time in '{}' command: {}", name(),
                             relative ? "a TTL is at most 100 years" : "a deadline is less than 2^53 ms after 1970")));
  return parsed;
}

Bytes Call::integer_sum(std::int64_t a, std::int64_t b) {
  require(!__builtin_add_overflow(a, b, &a), "increment or decrement would overflow");
  return std::to_string(a);
}

Bytes Call::float_sum(long double a, long double b) {
  if (!require(std::isfinite(a + b), "increment would produce NaN or Infinity")) return {};
  Bytes text = float_text(a + b);
  work.charge(100 + 30 * text.size());
  return text;
}

std::optional<long double> Call::parse_float(BytesView text) {
  const auto number = to_float(text);
  const bool extreme_exponent = !number || (*number != 0 && (std::abs(*number) > 1e99L || std::abs(*number) < 1e-99L));
  work.charge(4 * std::min(text.size(), float_bytes_max) + (extreme_exponent ? 2000 : 0));
  return number;
}

Bytes Call::format_score(BytesView encoded) {
  work.charge(20);
  return score_text(decode_score(encoded));
}

void Call::append(Bytes& reply, std::optional<BytesView> bytes) {
  work.charge(5);
  if (work.exhausted() || reply.size() > unit_reply_bytes_max) return;
  if (bytes) {
    work.charge(bytes->size() / 8);
    resp::append_bulk(reply, *bytes);
  } else {
    reply += null();
  }
}

void Call::append_score(Bytes& reply, std::optional<BytesView> encoded) {
  if (!encoded) return append(reply, std::nullopt);
  const Bytes text = format_score(*encoded);
  if (version == resp::Version::resp2) return append(reply, text);
  reply.append(",").append(text).append("\r\n");
}

Bytes Call::bulk(std::optional<BytesView> bytes) {
  Bytes reply;
  append(reply, bytes);
  return reply;
}

Result<Bytes> run_command(const KeyCommand& command, Call call) {
  constexpr std::size_t bytes_max = wire::atomic_value_bytes_max;
  std::size_t word_bytes = 0;
  for (const BytesView word : call.words) word_bytes += word.size() + varint_bytes_max;
  call.work.charge(20 + word_bytes / 4);

  // A collection grows by no more than the words and one computed float. String commands check before they write.
  std::optional<Entry> before;
  const bool may_grow = command.writes && call.entry.type() != ValueType::string;
  if (may_grow && call.entry.value_bytes() + word_bytes + float_bytes_max > bytes_max) before = call.entry.snapshot();

  Result<Bytes> result = command.run(call);
  call.entry.end_command();
  if (before && call.entry.value_bytes() > bytes_max) {
    result = std::unexpected(oversized(name_of(*call.entry.type())));
    call.entry = *std::move(before);
  }
  if (call.refused) result = std::unexpected(*std::move(call.refused));
  if (!result && refusal::is_refusal(result.error())) {
    call.work.charge(3 * result.error().message.size());
    return result;
  }
  Bytes reply = result ? *std::move(result) : resp::error(result.error());
  if (reply.starts_with('-')) call.work.charge(3 * reply.size());
  return reply;
}

Bytes write_denied() { return resp::error("NOPERM", "this user may not write the key: it needs write permission"); }

Error oversized(std::string_view subject) {
  static_assert(wire::atomic_value_bytes_max == 1048576, "refusal::size states the limit");
  return {ErrorCode::unsupported, fmt::format("{} {}", subject, refusal::size)};
}

Result<> check_string_size(std::size_t bytes) {
  return bytes <= wire::atomic_value_bytes_max ? Result<>() : std::unexpected(oversized("string"));
}

}  // namespace starling::redis
