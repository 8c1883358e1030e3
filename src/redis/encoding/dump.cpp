#include "redis/encoding/dump.hpp"

#include <fmt/format.h>
#include <lzf.h>

#include <array>
#include <charconv>
#include <functional>
#include <string>

#include "base/byte_stream.hpp"
#include "redis/encoding/collection.hpp"
#include "wire/atomic_operation.hpp"

namespace starling::redis {
namespace {
namespace rdb {

/// A payload's first byte. A new encoding gets a new number, so the payload's version does not matter.
enum class Encoding : std::uint8_t {
  string = 0,
  list = 1,
  set = 2,
  hash = 4,
  zset = 5,
  intset = 11,
  zset_ziplist = 12,
  hash_ziplist = 13,
  list_of_ziplists = 14,
  hash_listpack = 16,
  zset_listpack = 17,
  list_of_listpacks = 18,
  set_listpack = 20,
  hash_listpack_with_ttls = 25,
};

constexpr BytesView written_version("\x09\x00", 2);  ///< that of Redis 5, which all later servers accept
constexpr std::size_t checksum_bytes = 8;
/// No ziplist, listpack or intset of a value within the limit is larger.
constexpr std::size_t packed_bytes_max = 4 * wire::atomic_value_bytes_max;
constexpr std::size_t lzf_ratio_max = 88;
constexpr std::size_t score_text_max = 128;
constexpr std::uint8_t end_mark = 0xff;
constexpr std::uint64_t unknown_count = 0xffff;

constexpr const char* bad_format = "Bad data format";
constexpr const char* field_ttls = "hashes with TTLs on their fields are not supported: remove those with HPERSIST";

/// Returns why a payload with this first byte, which is no Encoding, is refused.
std::string refusal_of(std::uint8_t number) {
  if (number == 15 || number == 19 || number == 21 || number == 26 || number == 27) return "streams are not supported";
  if (number == 6 || number == 7) return "the types of Redis modules are not supported";
  if (number >= 22 && number <= 24) return field_ttls;
  return fmt::format("RDB type {} is not supported, only strings, hashes, sets, sorted sets and lists", number);
}

std::uint64_t read_little(ByteReader& in, std::size_t bytes) {
  std::uint64_t number = 0;
  for (std::size_t i = 0; i < bytes; ++i) number |= std::uint64_t{in.byte()} << (8 * i);
  return number;
}

/// Reads a big-endian number that continues `high`.
std::uint64_t read_big(ByteReader& in, std::size_t bytes, std::uint64_t high = 0) {
  for (; bytes > 0; --bytes) high = high << 8 | in.byte();
  return high;
}

/// Returns the decimal text of a two's complement number.
Bytes signed_text(std::uint64_t number, std::size_t bits) {
  return std::to_string(static_cast<std::int64_t>(number << (64 - bits)) >> (64 - bits));
}

Bytes read_integer(ByteReader& in, std::size_t bytes) { return signed_text(read_little(in, bytes), 8 * bytes); }

/// Reads a length whose first byte is `head`.
std::uint64_t read_length(ByteReader& in, std::uint8_t head) {
  if (head < 0x80) return read_big(in, head >> 6, head & 0x3f);
  in.require(head <= 0x81);
  return read_big(in, head == 0x80 ? 4 : 8);
}

void write_length(Bytes& out, std::size_t length) {
  const int more = length < 0x40 ? 0 : length < 0x4000 ? 1 : 4;
  out += static_cast<char>(more == 0 ? length : more == 1 ? 0x40 | length >> 8 : 0x80);
  for (int i = more - 1; i >= 0; --i) out += static_cast<char>(length >> (8 * i));
}

Bytes read_ziplist_entry(ByteReader& in) {
  if (in.byte() == 0xfe) in.bytes(4);  // the size of the previous entry
  const std::uint8_t head = in.byte();
  if (head <= 0x80) return Bytes(in.bytes(read_length(in, head)));
  switch (head) {
    case 0xfe: return read_integer(in, 1);
    case 0xc0: return read_integer(in, 2);
    case 0xf0: return read_integer(in, 3);
    case 0xd0: return read_integer(in, 4);
    case 0xe0: return read_integer(in, 8);
    default: in.require(head >= 0xf1 && head <= 0xfd); return std::to_string(head - 0xf1);
  }
}

Bytes read_listpack_content(ByteReader& in) {
  const std::uint8_t head = in.byte();
  if (head < 0x80) return std::to_string(head);
  if (head < 0xc0) return Bytes(in.bytes(head & 0x3f));
  if (head < 0xe0) return signed_text(read_big(in, 1, head), 13);
  if (head < 0xf0) return Bytes(in.bytes(read_big(in, 1, head & 0x0f)));
  if (head == 0xf0) return Bytes(in.bytes(read_little(in, 4)));
  in.require(head <= 0xf4);
  return read_integer(in, head < 0xf4 ? head - 0xefU : 8);
}

Bytes read_listpack_entry(ByteReader& in) {
  const std::size_t before = in.rest().size();
  Bytes content = read_listpack_content(in);
  // The entry's size follows in groups of seven bits. Some servers write 16,383 with a leading zero group.
  const std::size_t size = before - in.rest().size();
  std::size_t stated = 0;
  for (int groups = 0; groups < 5 && stated < size; ++groups) stated = stated << 7 | (in.byte() & 0x7fU);
  in.require(stated == size);
  return content;
}

/// Decodes a payload without its version and checksum. Stops at the first fault, or when the value grows too large.
class Decoder {
 public:
  explicit Decoder(BytesView body) : in_(body) {}

  Result<TypedValue> run() && {
    read_value();
    if (!in_.finished()) return std::unexpected(std::move(fault_));
    if (value_.type == ValueType::string) return std::move(value_);
    auto stored = make_collection(value_.type, decode_items(value_.bytes).value_or(Items()));
    if (!stored) return fail(ErrorCode::invalid, bad_format);
    return TypedValue{value_.type, *std::move(stored)};
  }

 private:
  using ReadPart = void (Decoder::*)();

  void read_value() {
    using enum ValueType;
    const std::uint8_t number = in_.byte();
    switch (static_cast<Encoding>(number)) {
      case Encoding::string: return append(read_string());
      case Encoding::list: return read_parts(list, length(), &Decoder::read_item);
      case Encoding::set: return read_parts(set, length(), &Decoder::read_item);
      case Encoding::hash: return read_parts(hash, length(), &Decoder::read_pair);
      case Encoding::zset: return read_parts(zset, length(), &Decoder::read_pair);
      case Encoding::intset: return read_parts(set, 1, &Decoder::read_intset);
      case Encoding::zset_ziplist: return read_parts(zset, 1, &Decoder::read_ziplist);
      case Encoding::hash_ziplist: return read_parts(hash, 1, &Decoder::read_ziplist);
      case Encoding::list_of_ziplists: return read_parts(list, length(), &Decoder::read_ziplist);
      case Encoding::hash_listpack: return read_parts(hash, 1, &Decoder::read_listpack);
      case Encoding::zset_listpack: return read_parts(zset, 1, &Decoder::read_listpack);
      case Encoding::list_of_listpacks: return read_parts(list, length(), &Decoder::read_list_node);
      case Encoding::set_listpack: return read_parts(set, 1, &Decoder::read_listpack);
      case Encoding::hash_listpack_with_ttls:  // Redis keeps this encoding after the last TTL is gone
        in_.fixed64();                         // the earliest deadline
        has_ttls_ = true;
        return read_parts(hash, 1, &Decoder::read_listpack);
    }
    refuse(refusal_of(number));
  }

  void read_parts(ValueType type, std::uint64_t count, ReadPart read) {
    value_.type = type;
    for (; count > 0 && !in_.failed(); --count) std::invoke(read, this);
  }

  void read_item() { add(read_string()); }

  void read_pair() {
    read_item();
    value_.type == ValueType::zset ? add(encode_score(std::bit_cast<double>(in_.fixed64()))) : read_item();
  }

  void read_list_node() {
    constexpr std::uint64_t plain = 1, packed = 2;
    const std::uint64_t container = length();
    in_.require(container == plain || container == packed);
    container == plain ? read_item() : read_listpack();
  }

  void read_ziplist() { read_packed(4, read_ziplist_entry); }
  void read_listpack() { read_packed(0, read_listpack_entry); }

  /// Reads a string that has its size, a ziplist's offset of the last entry, a count, entries and an end mark.
  void read_packed(std::size_t offset_bytes, Bytes (*read_entry)(ByteReader&)) {
    const Bytes bytes = read_string();
    ByteReader packed(bytes);
    packed.require(read_little(packed, 4) == bytes.size());
    packed.bytes(offset_bytes);
    const std::uint64_t count = read_little(packed, 2);
    std::uint64_t index = 0;
    for (; packed.rest().size() > 1 && !in_.failed(); ++index) add_entry(index, read_entry(packed));
    in_.require(packed.byte() == end_mark && (count == index || count == unknown_count));
  }

  void read_intset() {
    const Bytes bytes = read_string();
    ByteReader packed(bytes);
    const std::uint64_t width = read_little(packed, 4), count = read_little(packed, 4);
    in_.require((width == 2 || width == 4 || width == 8) && packed.rest().size() == width * count);
    while (!packed.rest().empty() && !in_.failed()) add(read_integer(packed, width));
  }

  std::uint64_t length() { return read_length(in_, in_.byte()); }

  Bytes read_string() {
    const std::uint8_t head = in_.byte();
    if (head >= 0xc0 && head <= 0xc2) return read_integer(in_, std::size_t{1} << (head & 3));
    if (head == 0xc3) return read_compressed();
    const BytesView bytes = in_.bytes(read_length(in_, head));
    return fits(bytes.size(), packed_bytes_max) ? Bytes(bytes) : Bytes();
  }

  Bytes read_compressed() {
    const std::uint64_t compressed_size = length(), size = length();
    const BytesView compressed = in_.bytes(compressed_size);
    in_.require(size > 0 && size <= compressed.size() * lzf_ratio_max);
    if (!fits(std::max(size, compressed_size), packed_bytes_max)) return {};
    Bytes bytes(size, '\0');
    in_.require(lzf_decompress(compressed.data(), static_cast<unsigned>(compressed_size), bytes.data(),
                               static_cast<unsigned>(size)) == size);
    return bytes;
  }

  /// Takes an entry of a ziplist or listpack, where scores and deadlines are text.
  void add_entry(std::uint64_t index, BytesView entry) {
    if (has_ttls_ && index % 3 == 2) {
      if (entry != "0") refuse(field_ttls);
    } else if (value_.type == ValueType::zset && index % 2 == 1) {
      double score = 0;
      const auto [end, error] = std::from_chars(entry.begin(), entry.substr(0, score_text_max).end(), score);
      in_.require(error == std::errc() && end == entry.end());
      add(encode_score(score));
    } else {
      add(entry);
    }
  }

  void add(BytesView item) {
    append(encode_varint(item.size()));
    append(item);
  }

  void append(BytesView bytes) {
    if (fits(value_.bytes.size() + bytes.size(), wire::atomic_value_bytes_max)) value_.bytes += bytes;
  }

  /// Refuses a size above the limit. Returns whether decoding continues.
  bool fits(std::uint64_t size, std::size_t limit) {
    if (size > limit) refuse(dump_too_large);
    return !in_.failed();
  }

  void refuse(std::string reason) {
    if (!in_.failed()) fault_ = {ErrorCode::unsupported, std::move(reason)};
    in_.fail();
  }

  ByteReader in_;
  TypedValue value_;  ///< a collection's items are in the payload's order
  bool has_ttls_{};
  Error fault_{ErrorCode::invalid, bad_format};
};

/// Returns the CRC-64 with Jones's polynomial, reflected.
std::uint64_t checksum_of(BytesView bytes) {
  static constexpr auto table = [] {
    std::array<std::uint64_t, 256> rows{};
    for (std::uint64_t byte = 0; std::uint64_t & row : rows) {
      row = byte++;
      for (int bit = 0; bit < 8; ++bit) row = row >> 1 ^ (row & 1) * 0x95ac9329ac4bc9b5;
    }
    return rows;
  }();
  std::uint64_t crc = 0;
  for (const char byte : bytes) crc = table[(crc ^ static_cast<std::uint8_t>(byte)) & 0xff] ^ crc >> 8;
  return crc;
}

}  // namespace rdb
}  // namespace

Result<TypedValue> decode_dump(BytesView payload) {
  if (payload.size() > dump_bytes_max) return fail(ErrorCode::unsupported, dump_too_large);
  ByteReader in(payload);
  const BytesView checked = in.bytes(payload.size() - std::min(payload.size(), rdb::checksum_bytes));
  if (checked.size() < rdb::written_version.size() || in.fixed64() != rdb::checksum_of(checked))
    return fail(ErrorCode::invalid, "DUMP payload version or checksum are wrong");
  return rdb::Decoder(checked.substr(0, checked.size() - rdb::written_version.size())).run();
}

Bytes encode_dump(ValueType type, BytesView stored) {
  using rdb::Encoding;
  constexpr std::array encodings{Encoding::string, Encoding::hash, Encoding::set, Encoding::zset, Encoding::list};
  Bytes body(1, static_cast<char>(encodings.at(static_cast<std::size_t>(type))));
  const Items items = type == ValueType::string ? Items{stored} : decode_items(stored).value_or(Items());
  if (type != ValueType::string) rdb::write_length(body, items.size() / (has_pairs(type) ? 2 : 1));
  for (std::size_t i = 0; i < items.size(); ++i) {
    const bool is_score = type == ValueType::zset && i % 2 == 1;
    if (!is_score) rdb::write_length(body, items[i].size());
    body += items[i];
  }
  return finish_dump(std::move(body));
}

Bytes finish_dump(Bytes body) {
  body += rdb::written_version;
  const std::uint64_t checksum = rdb::checksum_of(body);
  ByteWriter out(std::move(body), rdb::checksum_bytes);
  out.fixed64(checksum);
  return std::move(out).take();
}

}  // namespace starling::redis
