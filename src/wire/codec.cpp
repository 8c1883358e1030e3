#include "wire/codec.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/byte_order.hpp"
#include "base/ensure.hpp"
#include "base/hash.hpp"
#include "wire/read.hpp"
#include "wire/write.hpp"

namespace starling::wire {

namespace {

constexpr std::size_t v4_mapped_at = 12;

bool is_v4_mapped(const Address& address) {
  return std::all_of(address.ip.begin(), address.ip.begin() + 10, [](auto byte) { return byte == 0; }) &&
         address.ip[10] == 0xff && address.ip[11] == 0xff;
}

template <class T>
[[gnu::flatten]] void append(const T& value, Bytes& out, Version version) {
  append_written(out, [&](auto to) { return write(to, value, version); });
}

template <class T>
[[gnu::noinline]] const Slice* append_around_object(const T& message, Bytes& out, Version version, std::size_t& gap) {
  gap = out.size();
  append_written(out, [&]<class To>(To to) {
    const char* start = nullptr;
    if constexpr (std::same_as<To, Cursor>) start = to.at;
    const auto write_field = [&]<class Field>(const Field& field) {
      if constexpr (!std::same_as<Field, Slice>) {
        to = write(to, field, version);
      } else {
        to = to.bin_head(field.size());
        if constexpr (std::same_as<To, Cursor>) gap += static_cast<std::size_t>(to.at - start);
      }
    };
    const auto values = fields(message);
    to = to.array(1 + count_fields(values, version)).natural(kind(Type<T>{}).number);
    std::apply([&](const auto&... field) { (write_field(field), ...); }, values);
    return to;
  });
  return &message.object;
}

template <class T>
[[gnu::cold, gnu::noinline]] void set_invalid(Result<T>& value, BytesView bytes, const char* what) {
  value = fail(ErrorCode::malformed, fmt::format("{} bytes are not a valid {}", bytes.size(), what));
}

template <class T>
[[gnu::flatten]] Result<T> decode(BytesView bytes, const char* what, Version version, const Slice* source = nullptr) {
  FieldReader reader(bytes, version);
  reader.source = source;
  Result<T> value;
  read(reader, *value);
  if (!reader.finished()) set_invalid(value, bytes, what);
  return value;
}

/// How many items a datagram of version 1 has. A later one has its version too, in front of them.
constexpr std::size_t first_datagram_items = 5;

Bytes seal_of(BytesView body) {
  Bytes seal;
  append_little_endian(seal, hash64(body), datagram_seal_bytes);
  return seal;
}

}  // namespace

Bytes address_bytes(const Address& address) {
  if (!address) return {};
  const std::size_t from = is_v4_mapped(address) ? v4_mapped_at : 0;
  Bytes bytes(reinterpret_cast<const char*>(address.ip.data() + from), address.ip.size() - from);
  append_big_endian(bytes, address.port, 2);
  return bytes;
}

[[gnu::flatten]] void read(FieldReader& reader, Bytes& bytes) {
  const BytesView found = reader.bytes();
  bytes.clear();
  bytes.resize_and_overwrite(found.size(), [found](char* data, std::size_t) { return found.copy(data, found.size()); });
}

[[gnu::flatten]] void read(FieldReader& reader, Slice& slice) {
  slice = reader.source != nullptr ? reader.source->part(reader.bytes()) : Bytes(reader.bytes());
}

void read(FieldReader& reader, Address& address) {
  const BytesView bytes = reader.bytes();
  address = {};
  if (bytes.empty()) return;
  if (bytes.size() != 6 && bytes.size() != 18) return reader.fail();
  const std::size_t ip_size = bytes.size() - 2;
  if (ip_size == 4) address.ip[10] = address.ip[11] = 0xff;
  std::ranges::copy(bytes.substr(0, ip_size), address.ip.end() - static_cast<std::ptrdiff_t>(ip_size));
  address.port = detail::load_big_endian<std::uint16_t>(bytes.data() + ip_size);
  if (!address) reader.fail();  // no address is empty bytes, and nothing else
}

void encode(const Message& message, Bytes& out, Version version) { append(message, out, version); }
const Slice* encode_around_shared(const Message& message, Bytes& out, Version version, std::size_t& gap) {
  if (const auto* merge = std::get_if<MergeRequest>(&message); merge != nullptr && merge->object.is_shared())
    return append_around_object(*merge, out, version, gap);
  if (const auto* accept = std::get_if<AtomicAccept>(&message); accept != nullptr && accept->object.is_shared())
    return append_around_object(*accept, out, version, gap);
  append(message, out, version);
  return nullptr;
}
Result<Message> decode_message(BytesView bytes, Version version, const Slice* source) {
  return decode<Message>(bytes, "message between nodes", version, source);
}
bool is_known(const Message& message, Version version) { return version >= message_kinds[message.index()].since; }
Bytes encode_again(BytesView newest, Version version) {
  auto message = decode_message(newest);
  ensure(message.has_value(), "a message does not survive its own encoding");
  Bytes out;
  if (is_known(*message, version)) encode(*message, out, version);
  return out;
}

Bytes encode_kept(const Message& message) {
  Bytes out;
  append(message, out, kept_version);
  return out;
}
Result<Message> decode_kept(BytesView bytes) { return decode<Message>(bytes, "stored message", kept_version); }
Bytes encode_kept(const MemberUpdate& update) {
  Bytes out;
  append(update, out, kept_version);
  return out;
}
Result<MemberUpdate> decode_kept_member(BytesView bytes) {
  return decode<MemberUpdate>(bytes, "member update", kept_version);
}

Bytes encode(const Datagram& datagram, Version version) {
  Bytes out;
  append_written(out, [&](auto to) {
    to = to.array(first_datagram_items + (version > 1));
    return write_all(version > 1 ? to.natural(version) : to, fields(datagram), version);
  });
  seal_datagram(out);
  return out;
}
Result<Datagram> decode_datagram(BytesView bytes, Version newest) {
  if (bytes.size() > datagram_bytes_max)
    return fail(ErrorCode::malformed, fmt::format("a datagram has at most {} bytes", datagram_bytes_max));
  const BytesView body = bytes.substr(0, bytes.size() - std::min(bytes.size(), datagram_seal_bytes));
  if (bytes.substr(body.size()) != seal_of(body))
    return fail(ErrorCode::malformed, fmt::format("{} bytes are damaged, or not a datagram", bytes.size()));
  FieldReader reader(body, 1);
  const std::size_t items = reader.array();
  if (items == first_datagram_items + 1) reader.version = static_cast<Version>(reader.natural(newest));
  Datagram datagram;
  read_all(reader, fields(datagram));
  if (!reader.finished() || items != first_datagram_items + (reader.version > 1))
    return fail(ErrorCode::malformed, fmt::format("{} bytes are not a valid datagram", bytes.size()));
  return datagram;
}
void seal_datagram(Bytes& bytes) { bytes += seal_of(bytes); }

std::size_t encoded_size(const MemberUpdate& update, Version version) {
  Bytes out;
  append(update, out, version);
  return out.size();
}

}  // namespace starling::wire
