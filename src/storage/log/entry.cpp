#include "storage/log/entry.hpp"

#include "base/byte_stream.hpp"
#include "base/ensure.hpp"
#include "base/hash.hpp"
#include "storage/outline.hpp"
#include "storage/row.hpp"

namespace starling::storage::log {

namespace {

/// Size and checksum, four bytes each. Then the kind of the table, the node of a table of hints, the token, the
/// ordinal, the key with its length, the row. The ordinal's upper 32 bits, which older releases ignore, hold the
/// checksum of a large row's outline.
constexpr std::size_t lead_bytes = 8;
constexpr std::uint8_t erased_bit = 0x80;

std::uint64_t lead_of(BytesView entry) {
  return entry.size() | (hash64(entry.substr(lead_bytes)) & 0xffff'ffffULL) << 32;
}

std::uint64_t outline_checksum_for(const Entry& entry, BytesView row) {
  if (entry.table != rows_table) return 0;
  const auto outline = outline_of(entry.id.token, entry.key, row);
  return outline ? checksum_of_outline(*outline) : 0;
}

bool has_large_row(const Entry& entry, const causal::Object* object) {
  std::size_t bytes = entry.row.size();
  if (object != nullptr)
    for (const causal::Sibling& sibling : object->siblings) bytes += sibling.value.size();
  return bytes > small_row_bytes && entry.table == rows_table;
}

}  // namespace

std::uint32_t checksum_of_outline(BytesView outline) { return static_cast<std::uint32_t>(hash64(outline)) | 1U << 31; }

std::size_t append_entry(Bytes& to, const Entry& entry, const causal::Object* object) {
  const bool has_target = entry.table.kind == TableId::Kind::hints;
  const std::size_t ordinal_at = lead_bytes + 1 + (has_target ? sizeof(NodeId) : 0) + sizeof(Token);
  const std::size_t fixed_bytes = ordinal_at + varint_size(entry.key.size()) + entry.key.size();
  // The ordinal's size depends on the row that follows it. After a wrong guess, which is rare, the row is moved.
  const std::size_t begin = to.size();
  const std::size_t guess = fixed_bytes + varint_size(has_large_row(entry, object) ? UINT64_MAX : entry.id.ordinal);
  resize_for_overwrite(to, begin + guess);
  if (object != nullptr)
    append_row(to, entry.id.token, *object);
  else
    to.append(entry.row);
  const BytesView row(to.data() + begin + guess, to.size() - begin - guess);
  const std::uint64_t ordinal =
      entry.id.ordinal | (row.size() > small_row_bytes ? outline_checksum_for(entry, row) << 32 : 0);
  if (const std::size_t head = fixed_bytes + varint_size(ordinal); head != guess) to.replace(begin, guess, head, '\0');
  ensure(to.size() - begin <= 0xffff'ffffULL, "an entry is smaller than 4 GiB");

  char* const start = to.data() + begin;
  start[lead_bytes] = static_cast<char>(static_cast<std::uint8_t>(entry.table.kind) | (entry.erased ? erased_bit : 0));
  if (has_target) store_fixed64(start + lead_bytes + 1, entry.table.target.value);
  store_fixed64(start + ordinal_at - sizeof(Token), entry.id.token.value);
  char* const key = store_varint(store_varint(start + ordinal_at, ordinal), entry.key.size());
  entry.key.copy(key, entry.key.size());
  store_fixed64(start, lead_of({start, to.size() - begin}));
  return static_cast<std::size_t>(key - to.data());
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
