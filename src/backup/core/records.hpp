#pragma once

#include <optional>
#include <vector>

#include "backup/core/cluster.hpp"
#include "causal/object.hpp"

namespace starling::backup {

/// One key with its state. A backup is a sequence of records.
using Record = api::StoredKey;

/// Returns whether the record is a plain key or an item.
bool is_client_key(const Record& record);
bool is_item(const Record& record);
struct ClientNames {
  BytesView bucket, key;
  BytesView collection{};  ///< of an item, whose sort key is `key`
};
/// Splits the stored form of a plain key or an item.
ClientNames client_names(BytesView stored);
/// Undoes client_names().
Bytes stored_name(const ClientNames& names);
/// Returns the bytes of the key and its state.
std::size_t size_of(const Record& record);

/// Joins the parts of a state, and decompresses the values. A restore handles only originals, so that any cluster can
/// take them.
api::Result<causal::Object> decode_state(const std::vector<Bytes>& parts);
/// Returns whether a record of a plain or atomic key has a compressed value.
bool has_compressed_value(const Record& record, bool atomic);
/// Compresses the value in an atomic key's record, if that pays.
void compress_atomic(Record& record);

struct ShownValue {
  Bytes value;
  std::uint64_t deadline{};  ///< 0: never
  friend auto operator<=>(const ShownValue&, const ShownValue&) = default;
};
/// Returns the values that a read shows at this time, sorted. `latest`: in the key's bucket the last write wins.
std::vector<ShownValue> shown_values(const causal::Object& state, WallTime now, bool latest);
/// Returns the sorted values of a key that never expires.
std::vector<Bytes> visible_values(const causal::Object& state);
/// Returns the manifests of a state's large values, each once.
std::vector<large::Manifest> manifests_of(const causal::Object& state);

std::uint64_t chunk_count(const large::Manifest& value);
Record chunk_record(const large::UploadId& upload, std::uint64_t number, Bytes chunk, bool may_compress = false);
/// Returns the chunk that a state holds, or nothing if it is deleted, ambiguous or malformed.
std::optional<Bytes> chunk_in(const std::vector<Bytes>& parts);

}  // namespace starling::backup
