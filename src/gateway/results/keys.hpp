#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "gateway/operation/operation.hpp"
#include "gateway/results/packer.hpp"
#include "protocol/results/atomic.hpp"

/// The results about keys. A view is the `from` of a list (protocol/results): it refers to a reply, which must outlive
/// it, and adds what follows from that reply.
namespace starling::gateway {

/// The values of one key as they are stored, some in envelopes.
struct StoredValues {
  std::span<const Bytes> stored;
  const large::Signer* signer{};
};

/// The content types of such values.
struct ContentTypes {
  std::span<const Bytes> stored;
};
/// Returns nothing if no value has a type.
std::optional<ContentTypes> types_if_any(std::span<const Bytes> values);

struct LargeView {
  std::uint64_t size{};
  Bytes handle;  ///< over HTTP, as a path
  BytesView content_type;
  std::uint64_t ttl_ms{};
  std::optional<std::uint64_t> expires_ms{};
};

struct ReadView {
  ReadView(const port::GetReply& read, const large::Signer& signer, std::string_view other = {});

  const port::GetReply& reply;
  std::string_view other_kind;
  StoredValues values;
  std::optional<ContentTypes> content_types;
  std::uint64_t ttl_ms;
  const std::vector<port::Origin>* origins;
};

struct WrittenView {
  const port::PutReply& reply;
  std::string_view other_kind{};
  std::string_view warning{};
};

struct AtomicContent {
  ValueType type{};
  BytesView bytes;
};

/// The state of an atomic key. Only a backup or restore sees its deadline.
struct AtomicView {
  explicit AtomicView(const port::AtomicReply& reply, bool for_backup = false, std::string_view other = {});

  std::string_view other_kind;
  std::optional<AtomicContent> value;
  std::optional<ValueType> type;
  std::uint64_t version;
  std::uint64_t ttl_ms{};
  std::optional<std::uint64_t> expires_ms;
  BytesView receipts;
};

inline bool shows_collection(const port::AtomicReply& reply) {
  return reply.found() && !reply.applied && reply.type != ValueType::string;
}

/// The keys of a page, and how much of each the call has asked for.
struct Listing {
  Listing(const port::ScanReply& reply, const Call& asked);

  /// Returns whether the item is a results::ListedAtomicKey. An atomic item with a context is a results::ListedKey,
  /// because older clients take a map with "version" for an atomic key's.
  bool is_atomic(const port::ScanReply::Item& item) const {
    return has_versions && item.version != 0 && item.context.empty();
  }

  std::span<const port::ScanReply::Item> items;
  const format::ItemPage* packed;  ///< if set, in place of `items`
  const Call& call;
  bool has_buckets;
  bool has_versions;
  bool has_values;
};

struct PageView {
  const port::ScanReply& reply;
  Listing items;
  std::string_view other_kind{};
  std::optional<BytesView> bucket{};
};

struct ListedName {
  ListedName(const port::ScanReply::Item& listed, const Listing& listing);

  const port::ScanReply::Item& item;
  std::optional<BytesView> bucket;
  BytesView key;
};

struct ListedKeyView : ListedName {
  ListedKeyView(const port::ScanReply::Item& listed, const Listing& listing, const large::Signer& signer);

  std::uint64_t version{};
  const Bytes* context{};
  std::optional<StoredValues> values;
  std::optional<ContentTypes> content_types;
  const std::vector<std::uint64_t>* ttls_ms{};
  const std::vector<std::uint64_t>* expires_ms{};
  std::uint64_t ttl_ms{};
  std::span<const LargeView> large;
};

/// The only value of a key, stored without an envelope.
struct BareValue {
  BytesView bytes;
};

/// A results::ListedKey in a packed page. The fields that it cannot have are constants, and cost nothing.
struct PackedItemView {
  PackedItemView(const format::ItemPage& page, std::size_t index)
      : key(page[index].sort_key), values(BareValue{page[index].value}), context(page.context(index)) {}

  BytesView key;
  std::optional<BareValue> values;
  std::optional<BytesView> context;

  static constexpr struct {
    BytesView collection;
    bool deleted;
  } item{};
  static constexpr std::optional<BytesView> bucket{};
  static constexpr std::optional<ContentTypes> content_types{};
  static constexpr std::optional<std::span<const std::uint64_t>> ttls_ms{}, expires_ms{};
  static constexpr std::uint64_t version{}, ttl_ms{};
  static constexpr std::span<const LargeView> large{};
};

struct ListedAtomicView : ListedName {
  ListedAtomicView(const port::ScanReply::Item& listed, const Listing& listing);

  std::optional<AtomicContent> value;
  std::optional<ValueType> type;
  std::uint64_t version;
  std::uint64_t ttl_ms;
  std::optional<std::uint64_t> expires_ms;
};

void pack_as(wire::Packer& packer, results::Array<results::Value>, const StoredValues& values);
void pack_as(wire::Packer& packer, results::Array<results::Value>, const BareValue& value);
void pack_as(wire::Packer& packer, results::Array<results::Bytes>, const ContentTypes& types);
void pack_as(wire::Packer& packer, results::AtomicContent, const AtomicContent& content);
/// Packs each key by the list of its kind, so this serves results::AtomicPage too.
void pack_as(wire::Packer& packer, results::Array<results::ListedKey>, const Listing& listing);

/// Packs the result of a read or a conditional write of an atomic key, as the call's method has it.
void pack_atomic(wire::Packer& packer, const Call& call, const port::AtomicReply& reply);
/// Packs the result of deleting an atomic key, which has a state only if the key remains.
void pack_atomic_deleted(wire::Packer& packer, const Call& call, const port::AtomicReply& reply);

}  // namespace starling::gateway
