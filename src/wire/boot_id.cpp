#include "wire/boot_id.hpp"

#include "base/byte_order.hpp"
#include "base/byte_stream.hpp"
#include "wire/codec.hpp"

namespace starling::wire {

namespace {

/// Replaces the item count that starts every other datagram.
constexpr std::uint8_t mark = 'L';
constexpr std::size_t size = 1 + 1 + 1 + 6 * 8 + 16 + 2 + datagram_seal_bytes;

}  // namespace

Bytes encode(const BootIdQuery& call) {
  ByteWriter out(size);
  out.byte(mark);
  out.byte(call.asks ? 1 : 0);
  out.byte(static_cast<std::uint8_t>(call.state));
  for (const std::uint64_t number : {call.cluster.value, call.speaker.value, call.node.value, call.question,
                                     call.life.generation.value, call.life.nonce})
    out.fixed64(number);
  for (const std::uint8_t byte : call.peer.ip) out.byte(byte);
  out.byte(static_cast<std::uint8_t>(call.peer.port >> 8));
  out.byte(static_cast<std::uint8_t>(call.peer.port));
  Bytes bytes = std::move(out).take();
  seal_datagram(bytes);
  return bytes;
}

std::optional<BootIdQuery> decode_boot_id_query(BytesView datagram) {
  if (datagram.size() != size || static_cast<std::uint8_t>(datagram.front()) != mark) return std::nullopt;
  Bytes body(datagram.substr(0, size - datagram_seal_bytes));
  ByteReader in(datagram.substr(1));
  BootIdQuery call;
  const std::uint8_t asks = in.byte();
  const std::uint8_t state = in.byte();
  if (asks > 1 || state > static_cast<std::uint8_t>(MemberState::left)) return std::nullopt;
  call.asks = asks == 1;
  call.state = static_cast<MemberState>(state);
  call.cluster = {in.fixed64()};
  call.speaker = {in.fixed64()};
  call.node = {in.fixed64()};
  call.question = in.fixed64();
  call.life.generation = {in.fixed64()};
  call.life.nonce = in.fixed64();
  for (std::uint8_t& byte : call.peer.ip) byte = in.byte();
  call.peer.port = static_cast<std::uint16_t>(from_big_endian(in.bytes(2)));
  seal_datagram(body);
  if (body != datagram) return std::nullopt;
  return call;
}

}  // namespace starling::wire
