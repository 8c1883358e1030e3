#include "gateway/results/packer.hpp"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "gateway/operation/names.hpp"
#include "protocol/option.hpp"

namespace starling::gateway {

void pack_as(wire::Packer& packer, results::Flag, bool flag) { packer.pack(flag); }

void pack_as(wire::Packer& packer, results::Number, std::uint64_t number) {
  packer.pack_uint64(std::min(number, protocol::integer_max));
}

void pack_as(wire::Packer& packer, results::Integer, std::int64_t number) { packer.pack_int64(number); }

void pack_as(wire::Packer& packer, results::Hash, std::uint64_t hash) { packer.pack_uint64(hash); }

void pack_as(wire::Packer& packer, results::Duration, std::uint64_t ms) { pack_as(packer, results::Number(), ms); }

void pack_as(wire::Packer& packer, results::Duration, Duration time) {
  pack_as(packer, results::Number(), static_cast<std::uint64_t>(std::max<std::int64_t>(0, time / 1ms)));
}

void pack_as(wire::Packer& packer, results::Microseconds, Duration time) {
  pack_as(packer, results::Number(), static_cast<std::uint64_t>(time / 1us));
}

void pack_as(wire::Packer& packer, results::Time, std::uint64_t unix_ms) {
  pack_as(packer, results::Number(), unix_ms);
}

void pack_as(wire::Packer& packer, results::Text, std::string_view text) { wire::pack_str(packer, text); }

void pack_as(wire::Packer& packer, results::Bytes, BytesView bytes) { wire::pack_bin(packer, bytes); }

void pack_as(wire::Packer& packer, results::Opaque, BytesView bytes) { pack_as(packer, results::Bytes(), bytes); }

// Ids are text because the numbers may exceed 2^53.
void pack_as(wire::Packer& packer, results::Id, NodeId node) { wire::pack_str(packer, to_string(node)); }

void pack_as(wire::Packer& packer, results::IdOrNone, std::uint64_t id) {
  wire::pack_str(packer, id == 0 ? "" : to_hex(id));
}

void pack_as(wire::Packer& packer, results::Address, const Address& address) {
  wire::pack_str(packer, address ? to_string(address) : "");
}

void pack_as(wire::Packer& packer, results::Level, QuorumLevel level) {
  if (level.kind == QuorumLevel::Kind::number)
    packer.pack(level.number);
  else
    wire::pack_str(packer, level_name(level));
}

void pack_as(wire::Packer& packer, results::TokenHash, const TokenHash& hash) {
  wire::pack_str(packer, fmt::format("{:02x}", fmt::join(hash, "")));
}

void pack_as(wire::Packer& packer, results::StoredKey, const port::BackupReply::Item& item) {
  packer.pack_array(3);
  pack_as(packer, results::Bytes(), item.key);
  pack_as(packer, results::Array<results::Opaque>(), item.states);
  pack_as(packer, results::Number(), item.live);
}

void pack_as(wire::Packer& packer, results::Counters, const port::StatsReply& stats) {
  packer.pack_map(static_cast<std::uint32_t>(stats.counters.size()));
  for (const auto& [name, value] : stats.counters) {
    pack_as(packer, results::Text(), name);
    pack_as(packer, results::Number(), value);
  }
}

}  // namespace starling::gateway
