#pragma once

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "wire/messages.hpp"

namespace starling::wire {

/// A message is a MessagePack array [number, field, field, ...], written for a node that speaks `version` and knows
/// this kind of message. Decoding takes bytes from any sender: `malformed` for wrong numbers, types, lengths, ranges,
/// or trailing bytes; never more memory than the bytes themselves justify.
void encode(const Message& message, Bytes& out, Version version = newest_version);  ///< appends
/// Acts as encode(), but leaves out the bytes of a shared object. Returns that object, and sets `gap` to its position.
const Slice* encode_around_shared(const Message& message, Bytes& out, Version version, std::size_t& gap);
/// If `bytes` lie in a shared `source`, a large object refers to that.
Result<Message> decode_message(BytesView bytes, Version version = newest_version, const Slice* source = nullptr);
/// Whether a node that speaks `version` knows this kind of message.
bool is_known(const Message& message, Version version);
/// An encoded message of ours, once more for an older node.
Bytes encode_again(BytesView newest, Version version);

/// A message that a node keeps on its own disk.
Bytes encode_kept(const Message& message);
Result<Message> decode_kept(BytesView bytes);
/// Likewise, for the book of peers.
Bytes encode_kept(const MemberUpdate& update);
Result<MemberUpdate> decode_kept_member(BytesView bytes);

/// A datagram ends with a checksum: what is damaged on its way must not make up members, nor speak
/// ill of one, and UDP's own sixteen bits are few. From version 2 on it begins with its version.
Bytes encode(const Datagram& datagram, Version version = newest_version);
Result<Datagram> decode_datagram(BytesView bytes, Version newest = newest_version);
/// Appends the checksum, for code that makes the bytes of a datagram by hand.
void seal_datagram(Bytes& bytes);
inline constexpr std::size_t datagram_seal_bytes = 4;
/// How much one update adds to a datagram.
std::size_t encoded_size(const MemberUpdate& update, Version version = newest_version);

}  // namespace starling::wire
