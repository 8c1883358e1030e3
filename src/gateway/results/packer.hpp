#pragma once

#include <cstdint>
#include <string_view>

#include "format/msgpack_packer.hpp"
#include "port/client.hpp"
#include "protocol/results/backup.hpp"
#include "protocol/results/node.hpp"
#include "protocol/results/policy.hpp"
#include "protocol/results/presence.hpp"

/// Packs results by their lists: pack_as() has an overload for each type of protocol/results. Those for the gateway's
/// own structs are declared with the structs.
namespace starling::gateway {

namespace results = protocol::results;

void pack_as(wire::Packer& packer, results::Flag, bool flag);
/// Packs at most protocol::integer_max, like all that follow from it.
void pack_as(wire::Packer& packer, results::Number, std::uint64_t number);
void pack_as(wire::Packer& packer, results::Integer, std::int64_t number);
void pack_as(wire::Packer& packer, results::Hash, std::uint64_t hash);
void pack_as(wire::Packer& packer, results::Duration, std::uint64_t ms);
/// Rounds down, and packs a negative time as 0.
void pack_as(wire::Packer& packer, results::Duration, Duration time);
void pack_as(wire::Packer& packer, results::Microseconds, Duration time);
void pack_as(wire::Packer& packer, results::Time, std::uint64_t unix_ms);
void pack_as(wire::Packer& packer, results::Text, std::string_view text);
void pack_as(wire::Packer& packer, results::Bytes, BytesView bytes);
void pack_as(wire::Packer& packer, results::Opaque, BytesView bytes);
void pack_as(wire::Packer& packer, results::Id, NodeId node);
void pack_as(wire::Packer& packer, results::IdOrNone, std::uint64_t id);
void pack_as(wire::Packer& packer, results::Address, const Address& address);
void pack_as(wire::Packer& packer, results::Level, QuorumLevel level);
void pack_as(wire::Packer& packer, results::TokenHash, const TokenHash& hash);
void pack_as(wire::Packer& packer, results::StoredKey, const port::BackupReply::Item& item);
void pack_as(wire::Packer& packer, results::Counters, const port::StatsReply& stats);

template <class Tag, class Rep>
void pack_as(wire::Packer& packer, auto type, Id<Tag, Rep> id) {
  pack_as(packer, type, id.value);
}

template <std::derived_from<results::Word> Type>
void pack_as(wire::Packer& packer, Type type, const auto& value) {
  pack_as(packer, results::Text(), word_of(type, value));
}

template <std::derived_from<results::Map> List>
void pack_as(wire::Packer& packer, List, const auto& from);

template <class Type>
void pack_as(wire::Packer& packer, results::OrNil<Type>, const auto& value) {
  if (value)
    pack_as(packer, Type(), results::content_of(value));
  else
    packer.pack_nil();
}

template <class Item>
void pack_as(wire::Packer& packer, results::Array<Item>, const auto& items) {
  packer.pack_array(static_cast<std::uint32_t>(std::size(items)));
  for (const auto& item : items) pack_as(packer, Item(), item);
}

struct FieldPacker : results::RpcSender {
  /// Is compiled once for each type, and not again for each row.
  [[gnu::noinline]] void send(std::string_view name, auto type, const auto& value) {
    pack_as(packer, results::Text(), name);
    pack_as(packer, type, value);
  }

  wire::Packer& packer;
};

template <std::derived_from<results::Map> List>
void pack_as(wire::Packer& packer, List, const auto& from) {
  // Both passes run the same list over the same constant object, so the header counts exactly the fields that follow.
  results::PresentFields<results::FieldCounter<results::RpcSender>> present;
  List::fields(present, from, results::unused);
  packer.pack_map(static_cast<std::uint32_t>(present.size()));
  results::PresentFields<FieldPacker> packed{{{}, packer}};
  List::fields(packed, from, results::unused);
}

}  // namespace starling::gateway
