#include "format/large/entry.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "format/msgpack_packer.hpp"
#include "format/msgpack_reader.hpp"

namespace starling::format::large {

void Declared::merge(const Declared& later) {
  if (later.bytes >= bytes) whole = later.whole || (whole && later.bytes == bytes);
  bytes = std::max(bytes, later.bytes);
  if (type.empty()) type = later.type;
}

Bytes encode(const Entry& entry) {
  Bytes out;
  wire::BytesSink sink(out);
  wire::Packer packer(sink);
  const bool tracked = entry.commit != 0;
  const bool committed = tracked || entry.withdrawn || entry.write != SharedWrite{};
  const bool flagged = committed || entry.declared.whole || entry.sparse;
  const bool extended = flagged || entry.declared != Declared{} || entry.fingerprint != 0;
  packer.pack_array(tracked ? 14 : committed ? 12 : flagged ? 9 : extended ? 7 : 3 + entry.restoring);
  wire::pack_bin(packer, entry.key.bytes);
  packer.pack(entry.bytes);
  packer.pack(entry.unused.unix_ms);
  if (extended || entry.restoring) packer.pack(entry.restoring);
  if (!extended) return out;
  packer.pack(entry.declared.bytes);
  wire::pack_bin(packer, entry.declared.type);
  packer.pack(entry.fingerprint);
  if (flagged) packer.pack(entry.declared.whole).pack(entry.sparse);
  if (committed) packer.pack(entry.withdrawn).pack(entry.write.request_id).pack(entry.write.first_sent.unix_ms);
  if (tracked) packer.pack(entry.commit).pack(entry.landed);
  return out;
}

Result<Entry> decode_entry(BytesView bytes) {
  wire::Reader reader(bytes);
  const std::size_t fields = reader.array();
  auto key = ring::Key::from_bytes(Bytes(reader.bytes()));
  const std::uint64_t size = reader.natural();
  const std::uint64_t unused = reader.natural();
  const bool restoring = fields > 3 && reader.boolean();
  Declared declared = fields > 5 ? Declared{reader.natural(), Bytes(reader.bytes())} : Declared{};
  const std::uint64_t fingerprint = fields > 6 ? reader.natural() : 0;
  declared.whole = fields > 8 && reader.boolean();
  const bool sparse = fields > 8 && reader.boolean();
  const bool withdrawn = fields > 11 && reader.boolean();
  const SharedWrite write = fields > 11 ? SharedWrite{reader.natural(), {reader.natural()}} : SharedWrite{};
  const std::uint64_t commit = fields > 13 ? reader.natural() : 0;
  const bool landed = fields > 13 && reader.boolean();
  if (!reader.ok() || fields < 3 || !key) return fail(ErrorCode::malformed, "this is no entry of an upload");
  return Entry{*std::move(key), size,  {unused}, restoring, std::move(declared), fingerprint, sparse,
               withdrawn,       write, commit,   landed};
}

Result<Entry> join_entries(const std::vector<Bytes>& siblings) {
  const auto rank = [](const Entry& one) { return std::tuple(one.unused == Entry::aborted, one.in_use(), one.unused); };
  Result<Entry> joined = fail(ErrorCode::not_found, "there is no entry");
  Declared declared;
  SharedWrite write;
  std::uint64_t commit = Entry::no_commit;
  bool landed = false;
  for (const Bytes& sibling : siblings) {
    auto entry = decode_entry(sibling);
    if (!entry) return entry;
    const std::uint64_t bytes = std::max(entry->bytes, joined ? joined->bytes : 0);
    const bool sparse = entry->sparse || (joined && joined->sparse);
    const bool withdrawn = entry->withdrawn || (joined && joined->withdrawn);
    declared.merge(entry->declared);
    if (entry->commit != Entry::no_commit && entry->commit != commit)
      commit = commit == Entry::no_commit ? entry->commit : 0;
    landed |= entry->landed;
    if (write.request_id == 0 || (entry->write.request_id != 0 && entry->write.first_sent < write.first_sent))
      write = entry->write;
    if (!joined || rank(*entry) > rank(*joined)) joined = std::move(entry);
    joined->bytes = bytes;
    joined->declared = declared;
    joined->sparse = sparse;
    joined->withdrawn = withdrawn;
    joined->write = write;
    joined->commit = commit;
    joined->landed = landed;
  }
  return joined;
}

}  // namespace starling::format::large
