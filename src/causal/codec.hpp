#pragma once

#include "base/byte_stream.hpp"
#include "base/bytes.hpp"
#include "base/error.hpp"
#include "causal/object.hpp"
#include "causal/partition_state.hpp"

namespace starling::causal {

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
/// Replaces the contents of `bytes`, and reuses its memory.
void encode_into(Bytes& bytes, const Object& object);

Result<VersionVector> decode_version_vector(BytesView bytes);
Result<DotSet> decode_dot_set(BytesView bytes);
Result<Seen> decode_seen(BytesView bytes);
/// As stored: stripped or filled.
Result<Object> decode_object(BytesView bytes);
/// As a row holds it, with at least its siblings' own dots in its context: a sibling's writer had seen all earlier
/// writes of its actor to this key, so this holds even where `seen` was lost.
Result<Object> decode_stored_object(BytesView bytes);
/// Whether there is a sibling in it that `seen` has not, for a fraction of what decoding takes.
Result<bool> holds_unseen(BytesView object, const Seen& seen);
/// As it travels and as apply_merge() takes it: `malformed` too where the context does not cover a sibling.
Result<Object> decode_filled_object(BytesView bytes);
Result<PartitionState> decode_partition_state(BytesView bytes);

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
