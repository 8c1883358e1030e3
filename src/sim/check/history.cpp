#include "sim/check/history.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "base/byte_stream.hpp"
#include "base/compression.hpp"
#include "base/random.hpp"
#include "causal/attempts.hpp"
#include "causal/visibility.hpp"

namespace starling::sim {

namespace {

constexpr BytesView key_prefix = "key";

template <class Number>
std::optional<Number> leading_number(BytesView bytes) {
  Number number{};
  const auto parsed = std::from_chars(bytes.data(), bytes.data() + bytes.size(), number);
  return parsed.ec == std::errc{} ? std::optional(number) : std::nullopt;
}

/// Makes every fourth value compressible. Other long ones are random, so that they still fill disks and messages.
void pad_value(Bytes& value, OpId put, std::size_t bytes_min) {
  const bool compressible = put % 4 == 3;
  const std::size_t start = value.size();
  value.append(std::max(put * 37 % 150 + (compressible ? compressible_bytes_min : 0), bytes_min), 'v');
  if (compressible || value.size() < compressible_bytes_min) return;
  Random random(put);
  for (std::size_t at = start; at + 8 <= value.size(); at += 8) store_fixed64(&value[at], random.next());
}

}  // namespace

Outcome outcome_of(const std::vector<Attempt>& attempts) {
  const auto any = [&](Outcome outcome) {
    return std::ranges::find(attempts, outcome, &Attempt::outcome) != attempts.end();
  };
  if (any(Outcome::done)) return Outcome::done;
  return any(Outcome::in_doubt) || any(Outcome::pending) ? Outcome::in_doubt : Outcome::refused;
}

std::size_t quorum_of(Op::Strength strength, std::size_t replicas) {
  switch (strength) {
    case Op::Strength::one: return 1;
    case Op::Strength::majority: return replicas / 2 + 1;
    case Op::Strength::all: break;
  }
  return replicas;
}

std::size_t Op::copies_max() const {
  const auto sent = std::ranges::count_if(attempts, [](const Attempt& a) { return a.outcome != Outcome::refused; });
  return sent > 1 || hedged ? 2 * static_cast<std::size_t>(sent) : 1;  // a node may repeat each of them
}

Bytes History::key_name(std::size_t key) { return fmt::format("{}{}", key_prefix, key); }

std::optional<std::size_t> History::key_of(BytesView name) {
  if (!name.starts_with(key_prefix)) return std::nullopt;
  const auto key = leading_number<std::size_t>(name.substr(key_prefix.size()));
  return key && key_name(*key) == name ? key : std::nullopt;
}

Bytes History::value_of(OpId put) const {
  Bytes value = std::to_string(put) + ':';
  if (ops[put].adds.empty()) pad_value(value, put, ops[put].bytes);
  for (const OpId add : ops[put].adds) {
    const fmt::format_int digits(add);
    (value += ' ').append(digits.data(), digits.size());
  }
  return value;
}

std::optional<OpId> History::writer_of(std::size_t key, BytesView value) const {
  const auto id = leading_number<OpId>(value);
  if (!id || *id >= ops.size()) return std::nullopt;
  if (ops[*id].kind != Op::Kind::put || ops[*id].key != key || value != value_of(*id)) return std::nullopt;
  return id;
}

void History::record_value(Op& read, const Bytes& value) const {
  if (const auto put = writer_of(read.key, value))
    read.repeats |= !read.values.insert(*put).second;
  else
    read.phantoms.push_back(value);
}

void History::record_values(Op& read, const causal::Object& state) const {
  const causal::Object shown = causal::without_attempts(state);
  for (const causal::Sibling& sibling : shown.siblings)
    if (causal::is_value(sibling)) record_value(read, Bytes(sibling.value));
  read.repeats = false;
}

std::set<std::size_t> History::keys() const {
  std::set<std::size_t> all;
  for (const Op& op : ops) all.insert(op.key);
  return all;
}

}  // namespace starling::sim
