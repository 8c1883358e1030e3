#include "sim/vfs/damage.hpp"

namespace starling::sim::vfs {

void damage_file(FileSystem& files, const std::string& name, std::uint64_t offset, Damage damage) {
  File& file = files.file(files.names().at(name));
  const std::uint64_t block = offset / File::block_bytes;
  switch (damage) {
    case Damage::flipped_bit: return file.flip_bit(8 * offset + offset % 8);
    case Damage::junk_block: return file.fill_block(block, '\xa5');
    case Damage::zeroed_block: return file.fill_block(block, '\0');
    case Damage::unreadable_block: return file.break_block(block);
    case Damage::truncated: file.truncate(offset); return file.sync();
    case Damage::missing: files.remove(name); return files.sync_names();
  }
}

}  // namespace starling::sim::vfs
