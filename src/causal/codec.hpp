#pragma once

#include "base/byte_stream.hpp"
#include "base/bytes.hpp"
#include "base/error.hpp"
#include "causal/object.hpp"
#include "causal/partition_state.hpp"

namespace starling::causal {

class Baselines;

/// The canonical encodings: equal states are equal bytes, and there is one for each. Used for
/// stored rows, and inside the messages between nodes. Little: LEB128 integers in their shortest
/// form, actors as 8 bytes, dot sets as runs. The first byte is a format version.
///
/// Decoding takes bytes from anybody: it never reads past the end, never takes memory for a
/// length it has not checked, and returns `malformed` for anything encode() would not have made
/// (unsorted or repeated actors, zero entries, dots above counter_max, trailing bytes, ...).
///
/// `room`: so many bytes come first, for the caller to set.
Bytes encode(const VersionVector& vector, std::size_t room = 0);
Bytes encode(const DotSet& dots);
Bytes encode(const Seen& seen);
Bytes encode(const Object& object);
Bytes encode(const PartitionState& state);

/// The compact encodings name the value's baseline in place of its entries, where that is shorter. They are not
/// canonical, so hash only the plain ones. They are for the node's own disk, for its peers, and for what comes back to
/// them, because the reader needs that baseline.
Bytes encode_compact(const VersionVector& vector, std::size_t room = 0);
Bytes encode_compact(const Seen& seen);
Bytes encode_compact(const Object& object);
Bytes encode_compact(const PartitionState& state);
void append_compact(Bytes& bytes, const Object& object);
/// Returns whether one of these encodings names a baseline.
bool names_baseline(BytesView bytes);

/// These take both encodings. They fail with `not_ready` for a baseline that `baselines` lacks, and without those with
/// `malformed` for any.
Result<VersionVector> decode_version_vector(BytesView bytes, const Baselines* baselines = nullptr);
Result<DotSet> decode_dot_set(BytesView bytes);
Result<Seen> decode_seen(BytesView bytes, const Baselines* baselines = nullptr);
/// As stored: stripped or filled.
Result<Object> decode_object(BytesView bytes, const Baselines* baselines = nullptr);
/// As a row holds it, with at least its siblings' own dots in its context: a sibling's writer had seen all earlier
/// writes of its actor to this key, so this holds even where `seen` was lost.
Result<Object> decode_stored_object(BytesView bytes, const Baselines* baselines = nullptr);
/// Whether there is a sibling in it that `seen` has not, for a fraction of what decoding takes.
Result<bool> holds_unseen(BytesView object, const Seen& seen);
/// As it travels and as apply_merge() takes it: `malformed` too where the context does not cover a sibling.
/// If `bytes` lie in a shared `source`, large values refer to that.
Result<Object> decode_filled_object(BytesView bytes, const Baselines* baselines = nullptr,
                                    const Slice* source = nullptr);
Result<PartitionState> decode_partition_state(BytesView bytes, const Baselines* baselines = nullptr);

/// Reads an encoded object up to its first sibling. Returns the number of siblings, unchecked.
std::uint64_t skip_to_siblings(ByteReader& in);
/// Reads a sibling without its value, which follows with its length unless the sibling is a tombstone.
Sibling read_sibling_head(ByteReader& in);
/// Reads a whole sibling. Its value is not copied: `value` becomes a view of it.
inline Sibling read_sibling(ByteReader& in, BytesView& value) {
  Sibling sibling = read_sibling_head(in);
  value = sibling.tombstone ? BytesView{} : in.sized_bytes();
  return sibling;
}

}  // namespace starling::causal
