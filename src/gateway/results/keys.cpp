#include "gateway/results/keys.hpp"

#include <algorithm>

#include "format/envelope.hpp"
#include "gateway/results/ttl.hpp"

namespace starling::gateway {
namespace {

static_assert(std::ranges::equal(value_type_names, results::AtomicType::words, std::equal_to<std::string_view>()));

/// Returns whether the stored bytes are certainly the value itself, as nearly all are.
bool is_bare(BytesView stored) { return !stored.starts_with(format::envelope_magic); }

bool is_large(BytesView stored) { return !is_bare(stored) && format::large::manifest_in(stored); }

/// Returns a value's time left or deadline. It is 0, for never, if the reply has none.
std::uint64_t time_at(std::span<const std::uint64_t> times, std::size_t index) {
  return index < times.size() ? times[index] : 0;
}

LargeView large_view(BytesView stored, const large::Signer& signer) {
  const format::large::Manifest manifest = format::large::manifest_in(stored).value();
  return {manifest.bytes, signer.handle(manifest), format::large::type_in(stored)};
}

/// Returns whether the item's arrays can be packed as they are: they are parallel, and no value is large.
bool is_regular(const port::ScanReply::Item& item) {
  for (const Bytes& stored : item.values)
    if (is_large(stored)) return false;
  const std::size_t count = item.values.size();
  return item.ttls_ms.empty() || (item.ttls_ms.size() == count && item.deadlines.size() == count);
}

/// Packs a key with its large values in `large`, so that a client which does not know them finds only bytes in
/// `values`. The arrays beside `values` stay parallel to it.
void pack_large_apart(wire::Packer& packer, ListedKeyView view, const large::Signer& signer) {
  const port::ScanReply::Item& item = view.item;
  port::ScanReply::Item small;
  std::vector<LargeView> large;
  for (std::size_t i = 0; i < item.values.size(); ++i) {
    if (is_large(item.values[i])) {
      LargeView& value = large.emplace_back(large_view(item.values[i], signer));
      value.ttl_ms = time_at(item.ttls_ms, i);
      if (value.ttl_ms != 0) value.expires_ms = time_at(item.deadlines, i);
    } else {
      small.values.push_back(item.values[i]);
      small.ttls_ms.push_back(time_at(item.ttls_ms, i));
      small.deadlines.push_back(time_at(item.deadlines, i));
    }
  }
  view.large = large;
  view.values->stored = small.values;
  if (view.content_types) view.content_types->stored = small.values;
  if (view.ttls_ms != nullptr) {
    view.ttls_ms = &small.ttls_ms;
    view.expires_ms = &small.deadlines;
  }
  pack_as(packer, results::ListedKey(), view);
}

void pack_item_page(wire::Packer& packer, const format::ItemPage& page) {
  packer.pack_array(static_cast<std::uint32_t>(page.size()));
  for (std::size_t i = 0; i < page.size(); ++i) pack_as(packer, results::ListedKey(), PackedItemView(page, i));
}

struct AtomicWrittenView {
  AtomicView state;
  std::string_view other_kind;
  bool applied{};
  std::optional<std::uint64_t> version{};
  std::optional<bool> found{};
  const std::optional<AtomicContent>* value{};
};

}  // namespace

std::optional<ContentTypes> types_if_any(std::span<const Bytes> values) {
  for (const Bytes& stored : values)
    if (!is_bare(stored) && !format::large::type_in(stored).empty()) return ContentTypes{values};
  return std::nullopt;
}

ReadView::ReadView(const port::GetReply& read, const large::Signer& signer, std::string_view other)
    : reply(read),
      other_kind(other),
      values{read.values, &signer},
      content_types(types_if_any(read.values)),
      ttl_ms(ttl_of_key(read.ttls_ms)),
      origins(read.trace.empty() ? nullptr : &read.origins) {}

AtomicView::AtomicView(const port::AtomicReply& reply, bool for_backup, std::string_view other)
    : other_kind(other), version(reply.version) {
  if (reply.found()) receipts = reply.receipts;
  if (reply.applied) return;  // the writer knows the rest
  if (reply.found()) value = {reply.type, reply.value};
  if (shows_collection(reply)) type = reply.type;
  ttl_ms = reply.ttl_ms;
  if (ttl_ms != 0 && for_backup) expires_ms = reply.expires;
}

Listing::Listing(const port::ScanReply& reply, const Call& asked)
    : items(reply.items),
      packed(reply.packed ? &*reply.packed : nullptr),
      call(asked),
      has_buckets(!call.method->has(protocol::bucket)),
      has_versions(!call.options.keys_only || call.options.versions),
      has_values(!call.options.keys_only) {}

ListedName::ListedName(const port::ScanReply::Item& listed, const Listing& listing) : item(listed), key(item.key) {
  if (!listing.has_buckets) return;
  const ring::KeyNames names = ring::split_names(key);  // see port::every_bucket
  bucket = names.bucket;
  key = names.key;
}

ListedKeyView::ListedKeyView(const port::ScanReply::Item& listed, const Listing& listing, const large::Signer& signer)
    : ListedName(listed, listing) {
  if (!listing.has_versions) return;
  version = item.version;
  context = &item.context;
  if (!listing.has_values) return;
  values = {item.values, &signer};
  content_types = types_if_any(item.values);
  if (item.ttls_ms.empty()) return;
  ttls_ms = &item.ttls_ms;
  expires_ms = &item.deadlines;
  ttl_ms = ttl_of_key(item.ttls_ms);
}

ListedAtomicView::ListedAtomicView(const port::ScanReply::Item& listed, const Listing& listing)
    : ListedName(listed, listing), version(item.version), ttl_ms(time_at(item.ttls_ms, 0)) {
  ensure(!listing.has_values || !item.values.empty(), "a listed atomic key has no value");
  if (listing.has_values) value = {item.type, item.values.front()};
  if (item.type != ValueType::string) type = item.type;
  if (ttl_ms != 0) expires_ms = time_at(item.deadlines, 0);
}

void pack_as(wire::Packer& packer, results::Array<results::Value>, const StoredValues& values) {
  packer.pack_array(static_cast<std::uint32_t>(values.stored.size()));
  for (const BytesView stored : values.stored) {
    // The bytes are those of the reply and no copy: wire::BytesSink recognises a value to splice by its address.
    if (is_large(stored))
      pack_as(packer, results::LargeValue(), large_view(stored, *values.signer));
    else
      pack_as(packer, results::Bytes(), is_bare(stored) ? stored : format::large::value_in(stored));
  }
}

void pack_as(wire::Packer& packer, results::Array<results::Value>, const BareValue& value) {
  packer.pack_array(1);
  pack_as(packer, results::Bytes(), value.bytes);
}

void pack_as(wire::Packer& packer, results::Array<results::Bytes>, const ContentTypes& types) {
  packer.pack_array(static_cast<std::uint32_t>(types.stored.size()));
  for (const Bytes& stored : types.stored) pack_as(packer, results::Bytes(), format::large::type_in(stored));
}

void pack_as(wire::Packer& packer, results::AtomicContent, const AtomicContent& content) {
  pack_as(packer, results::Bytes(), content.bytes);
}

void pack_as(wire::Packer& packer, results::Array<results::ListedKey>, const Listing& listing) {
  if (listing.packed != nullptr) return pack_item_page(packer, *listing.packed);
  packer.pack_array(static_cast<std::uint32_t>(listing.items.size()));
  for (const port::ScanReply::Item& item : listing.items) {
    if (listing.is_atomic(item)) {
      pack_as(packer, results::ListedAtomicKey(), ListedAtomicView(item, listing));
      continue;
    }
    const large::Signer signer = listing.call.signer(item.key);
    const ListedKeyView view(item, listing, signer);
    if (!listing.has_values || is_regular(item))
      pack_as(packer, results::ListedKey(), view);
    else
      pack_large_apart(packer, view, signer);
  }
}

void pack_atomic(wire::Packer& packer, const Call& call, const port::AtomicReply& reply) {
  const bool for_backup = call.method->permission == Permission::backup;
  if (!call.method->writes())
    return pack_as(packer, results::AtomicState(), AtomicView(reply, for_backup, call.other_kind));
  AtomicWrittenView written{AtomicView(reply, for_backup), call.other_kind, reply.applied, reply.version};
  if (!reply.applied) {
    written.found = reply.found();
    written.value = &written.state.value;
  }
  pack_as(packer, results::AtomicWritten(), written);
}

void pack_atomic_deleted(wire::Packer& packer, const Call& call, const port::AtomicReply& reply) {
  if (reply.found() && !reply.applied) return pack_atomic(packer, call, reply);
  const port::AtomicReply absent;
  pack_as(packer, results::AtomicWritten(), AtomicWrittenView{AtomicView(absent), call.other_kind, reply.applied});
}

}  // namespace starling::gateway
