#include "gateway/large/entry.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "wire/msgpack_packer.hpp"
#include "wire/msgpack_reader.hpp"

namespace starling::gateway::large {

Bytes encode(const Entry& entry) {
  Bytes out;
  wire::BytesSink sink(out);
  wire::Packer packer(sink);
  packer.pack_array(entry.restoring ? 4 : 3);
  wire::pack_bin(packer, entry.key.bytes);
  packer.pack(entry.bytes);
  packer.pack(entry.unused.unix_ms);
  if (entry.restoring) packer.pack(true);
  return out;
}

Result<Entry> decode_entry(BytesView bytes) {
  wire::Reader reader(bytes);
  const std::size_t fields = reader.array();
  auto key = ring::Key::from_bytes(Bytes(reader.bytes()));
  const std::uint64_t size = reader.natural();
  const std::uint64_t unused = reader.natural();
  const bool restoring = fields > 3 && reader.boolean();
  if (!reader.ok() || fields < 3 || !key) return fail(ErrorCode::malformed, "this is no entry of an upload");
  return Entry{.key = *std::move(key), .bytes = size, .unused = {unused}, .restoring = restoring};
}

Result<Entry> join_entries(const std::vector<Bytes>& siblings) {
  const auto rank = [](const Entry& one) { return std::tuple(one.unused == Entry::aborted, one.in_use(), one.unused); };
  Result<Entry> joined = fail(ErrorCode::not_found, "there is no entry");
  for (const Bytes& sibling : siblings) {
    auto entry = decode_entry(sibling);
    if (!entry) return entry;
    const std::uint64_t bytes = std::max(entry->bytes, joined ? joined->bytes : 0);
    if (!joined || rank(*entry) > rank(*joined)) joined = std::move(entry);
    joined->bytes = bytes;
  }
  return joined;
}

}  // namespace starling::gateway::large
