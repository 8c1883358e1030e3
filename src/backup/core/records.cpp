#include "backup/core/records.hpp"

#include <algorithm>
#include <utility>

#include "causal/codec.hpp"
#include "causal/compressed.hpp"
#include "causal/parts.hpp"
#include "causal/visibility.hpp"
#include "format/backup_formats.hpp"
#include "format/large/chunks.hpp"

namespace starling::backup {

bool is_client_key(const Record& record) { return ring::holds_plain_values(ring::classify(record.key)); }

bool is_item(const Record& record) { return ring::classify(record.key) == ring::KeyKind::item; }

ClientNames client_names(BytesView stored) {
  if (const auto item = ring::split_item(stored)) return {item->bucket, item->sort_key, item->collection};
  const auto [bucket, key] = ring::split_names(stored);
  return {bucket, key};
}

Bytes stored_name(const ClientNames& names) {
  if (names.collection.empty()) return ring::join_names(names.bucket, names.key);
  return ring::collection_prefix(names.bucket, names.collection).append(names.key);
}

std::size_t size_of(const Record& record) {
  std::size_t bytes = record.key.size();
  for (const Bytes& part : record.states) bytes += part.size();
  return bytes;
}

api::Result<causal::Object> decode_state(const std::vector<Bytes>& parts) {
  auto state = causal::join_parts(parts);
  const auto valid = state ? causal::decompress_values(*state) : std::unexpected(state.error());
  if (!valid) return api::Error{api::ErrorCode::malformed, {}, "invalid state of a key: " + valid.error().message};
  return *std::move(state);
}

bool has_compressed_value(const Record& record, bool atomic) {
  return std::ranges::any_of(record.states, [&](BytesView state) {
    if (atomic) return format::decode_saved_register(state).value_or(format::SavedRegister()).compressed;
    ByteReader in(state);
    BytesView value;
    for (std::uint64_t left = causal::skip_to_siblings(in); left > 0 && !in.failed(); --left)
      if (causal::is_compressed(causal::read_sibling(in, value))) return true;
    return false;
  });
}

void compress_atomic(Record& record) {
  for (Bytes& state : record.states) {
    auto saved = format::decode_saved_register(state);
    const auto compressed = saved && !saved->compressed ? compress(saved->value) : std::nullopt;
    if (!compressed) continue;
    saved->value = *compressed;
    saved->compressed = true;
    state = format::encode_saved_register(*saved);
  }
}

std::vector<ShownValue> shown_values(const causal::Object& state, WallTime now, bool latest) {
  std::vector<ShownValue> values;
  for (const auto& [index, deadline] : causal::visible(state, now.unix_ms, latest))
    values.push_back({Bytes(state.siblings[index].value), deadline});
  std::ranges::sort(values);
  return values;
}

std::vector<Bytes> visible_values(const causal::Object& state) {
  std::vector<Bytes> values;
  for (ShownValue& shown : shown_values(state, {}, false)) values.push_back(std::move(shown.value));
  return values;
}

std::vector<large::Manifest> manifests_of(const causal::Object& state) {
  std::vector<large::Manifest> manifests;
  for (const causal::Sibling& sibling : state.siblings) {
    const auto manifest = large::manifest_in(sibling.value);
    if (manifest && std::ranges::count(manifests, *manifest) == 0) manifests.push_back(*manifest);
  }
  return manifests;
}

std::uint64_t chunk_count(const large::Manifest& value) { return (value.bytes - 1) / value.chunk_bytes + 1; }

Record chunk_record(const large::UploadId& upload, std::uint64_t number, Bytes chunk, bool may_compress) {
  // Any dot will do: a restore writes chunks anew and never joins them.
  causal::Object state = causal::put({}, {}, {.dot = {ActorId{1}, 1}, .value = std::move(chunk)});
  if (may_compress) causal::compress_value(state.siblings.front());
  return {large::key_of_chunk(upload, number).bytes, {causal::encode(state)}, 1};
}

std::optional<Bytes> chunk_in(const std::vector<Bytes>& parts) {
  const auto state = decode_state(parts);
  if (!state) return std::nullopt;
  std::vector<Bytes> values = visible_values(*state);
  if (values.empty() || values.front() != values.back()) return std::nullopt;
  return std::move(values.front());
}

}  // namespace starling::backup
