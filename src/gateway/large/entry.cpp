#include "gateway/large/entry.hpp"

#include <algorithm>
#include <utility>

#include "wire/msgpack_packer.hpp"
#include "wire/msgpack_reader.hpp"

namespace starling::gateway::large {

Bytes encode(const Entry& entry) {
  Bytes out;
  wire::BytesSink sink(out);
  wire::Packer packer(sink);
  packer.pack_array(3);
  wire::pack_bin(packer, entry.key.bytes);
  packer.pack(entry.bytes);
  packer.pack(entry.unused.unix_ms);
  return out;
}

Result<Entry> decode_entry(BytesView bytes) {
  wire::Reader reader(bytes);
  const std::size_t fields = reader.array();
  auto key = ring::Key::from_bytes(Bytes(reader.bytes()));
  const std::uint64_t size = reader.natural();
  const std::uint64_t unused = reader.natural();
  if (!reader.ok() || fields < 3 || !key) return fail(ErrorCode::malformed, "this is no entry of an upload");
  return Entry{.key = *std::move(key), .bytes = size, .unused = {unused}};
}

Result<Entry> join_entries(const std::vector<Bytes>& siblings) {
  Result<Entry> joined = fail(ErrorCode::not_found, "there is no entry");
  for (const Bytes& sibling : siblings) {
    auto entry = decode_entry(sibling);
    if (!entry) return entry;
    if (joined && joined->in_use()) entry->unused = {};
    if (joined) entry->bytes = std::max(entry->bytes, joined->bytes);
    joined = std::move(entry);
  }
  return joined;
}

}  // namespace starling::gateway::large
