#include "storage/log/entry.hpp"

#include "base/byte_stream.hpp"
#include "base/ensure.hpp"
#include "base/hash.hpp"
#include "storage/outline.hpp"

namespace starling::storage::log {

namespace {

/// Size and checksum, four bytes each. Then the kind of the table, the node of a table of hints, the token, the
/// ordinal, the key with its length, the row. The ordinal's upper 32 bits, which older releases ignore, hold the
/// checksum of a large row's outline.
constexpr std::size_t lead_bytes = 8;
constexpr std::size_t fields_bytes_max = 1 + 8 + 8 + 2 * varint_bytes_max;
constexpr std::uint8_t erased_bit = 0x80;

std::uint64_t lead_of(BytesView entry) {
  return entry.size() | (hash64(entry.substr(lead_bytes)) & 0xffff'ffffULL) << 32;
}

std::uint64_t outline_checksum_for(const Entry& entry) {
  if (entry.row.size() <= small_row_bytes || entry.table != rows_table) return 0;
  const auto outline = outline_of(entry.id.token, entry.key, entry.row);
  return outline ? checksum_of_outline(*outline) : 0;
}

}  // namespace

std::uint32_t checksum_of_outline(BytesView outline) { return static_cast<std::uint32_t>(hash64(outline)) | 1U << 31; }

std::uint32_t append_entry(Bytes& to, const Entry& entry) {
  const std::size_t from = to.size();
  ByteWriter out(std::move(to), lead_bytes + fields_bytes_max + entry.key.size() + entry.row.size());
  out.fixed64(0);
  out.byte(static_cast<std::uint8_t>(entry.table.kind) | (entry.erased ? erased_bit : 0));
  if (entry.table.kind == TableId::Kind::hints) out.fixed64(entry.table.target.value);
  out.fixed64(entry.id.token.value);
  out.varint(entry.id.ordinal | outline_checksum_for(entry) << 32);
  out.sized_bytes(entry.key);
  out.bytes(entry.row);
  to = std::move(out).take();

  const std::size_t size = to.size() - from;
  ensure(size <= 0xffff'ffffULL, "an entry is smaller than 4 GiB");
  store_fixed64(&to[from], lead_of(BytesView(to).substr(from)));
  return static_cast<std::uint32_t>(size);
}

std::size_t entry_size(BytesView bytes) { return ByteReader(bytes).fixed64() & 0xffff'ffffULL; }

std::optional<Entry> take_entry(BytesView& bytes) {
  const std::uint64_t lead = ByteReader(bytes).fixed64();
  const std::uint64_t size = lead & 0xffff'ffffULL;
  if (size <= lead_bytes || size > bytes.size() || lead != lead_of(bytes.substr(0, size))) return std::nullopt;
  auto entry = peek_entry(bytes.substr(0, size));
  if (entry) bytes.remove_prefix(size);
  return entry;
}

std::optional<Entry> peek_entry(BytesView bytes) {
  ByteReader in(bytes);
  in.bytes(lead_bytes);
  Entry entry;
  const std::uint8_t kind = in.byte();
  entry.erased = (kind & erased_bit) != 0;
  entry.table.kind = static_cast<TableId::Kind>(kind & ~erased_bit);
  if (entry.table.kind == TableId::Kind::hints) entry.table.target = NodeId{in.fixed64()};
  entry.id.token = Token{in.fixed64()};
  const std::uint64_t ordinal = in.varint();
  entry.id.ordinal = static_cast<std::uint32_t>(ordinal);
  entry.outline_checksum = static_cast<std::uint32_t>(ordinal >> 32);
  entry.key = in.sized_bytes();
  if (in.failed()) return std::nullopt;
  entry.row = bytes;
  entry.row.remove_prefix(static_cast<std::size_t>(entry.key.data() + entry.key.size() - bytes.data()));
  return entry;
}

}  // namespace starling::storage::log
