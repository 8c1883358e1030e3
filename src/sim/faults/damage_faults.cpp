#include <fmt/format.h>

#include <algorithm>

#include "sim/faults/fault_kinds.hpp"
#include "sim/world/directory.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

namespace {

/// Damages a random file. Blocks go bad under a running node, which meets them in reads and compaction.
void damage_directory(World& world, HostIndex index, vfs::Damage damage, Random random) {
  Host& host = world.host(index);
  vfs::FileSystem* files = host.disk().files();
  if (files == nullptr || !world.in_service(index) || host.disk().ailment() != Ailment::none) return;
  const bool is_sqlite = world.config().engine == EngineKind::sqlite;
  if (is_sqlite || damage == vfs::Damage::truncated || damage == vfs::Damage::missing) host.kill();
  std::vector<std::pair<std::string, std::uint64_t>> sizes;
  for (const auto& [name, id] : files->names())
    if (const auto last = files->file(id).bytes().find_last_not_of('\0'); last != Bytes::npos)
      sizes.emplace_back(name, last + 1);
  if (sizes.empty()) return;
  // Most stored bytes are garbage. The live rows of a busy key are near the end of the newest segment or of the WAL.
  const bool hits_live_rows = random.chance(1, 2);
  const auto& [name, size] = hits_live_rows ? sizes.back() : sizes[random.below(sizes.size())];
  const std::uint64_t latest = std::min(size, files->file(files->names().at(name)).written_at());
  const std::uint64_t offset = hits_live_rows ? latest - std::min(latest, random.below(1024)) : random.below(size);
  // SQLite, or a log with two files gone, can lose the node's identity. The checker has to know that at once.
  const bool may_lose_identity = is_sqlite || (host.disk().may_be_damaged() && !host.up());
  // After a crash, damage to the last frames looks like a torn write, unless it makes a segment shorter than a new one.
  const bool shortens = !is_sqlite && damage == vfs::Damage::truncated && offset < log_segment_bytes;
  const bool hits_tail =
      !shortens && name == sizes.back().first && (!host.up() || offset + 2 * vfs::File::block_bytes > latest);
  host.disk().damage(name, offset, damage);
  world.note({.host = index, .until = world.now(), .shows = world.now(), .evident = !hits_tail});
  if (may_lose_identity || (hits_live_rows && random.chance(1, 2))) world.scrub(index);
}

Fault damage_fault(const Draw& draw, vfs::Damage damage, std::string_view what) {
  return {.what = fmt::format("a file of n{} {}", draw.forgetful, what),
          .mended = fmt::format("n{} checks its files", draw.forgetful),
          .begin = [h = draw.forgetful, damage,
                    random = draw.random.fork()](World& world) { damage_directory(world, h, damage, random); },
          .end = [h = draw.forgetful](World& world) { world.scrub(h); }};
}

}  // namespace

Fault corrupt_block(const Draw& draw) {
  if (draw.random.chance(1, 2)) return damage_fault(draw, vfs::Damage::flipped_bit, "has a flipped bit");
  if (draw.random.chance(1, 2)) return damage_fault(draw, vfs::Damage::junk_block, "has a block of junk");
  return damage_fault(draw, vfs::Damage::zeroed_block, "has a zeroed block");
}

Fault unreadable_block(const Draw& draw) {
  return damage_fault(draw, vfs::Damage::unreadable_block, "has an unreadable block");
}

Fault lost_file(const Draw& draw) {
  if (draw.random.chance(1, 2)) return damage_fault(draw, vfs::Damage::truncated, "is truncated");
  return damage_fault(draw, vfs::Damage::missing, "is missing");
}

}  // namespace starling::sim
