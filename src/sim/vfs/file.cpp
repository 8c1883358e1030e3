#include "sim/vfs/file.hpp"

#include <algorithm>
#include <utility>

namespace starling::sim::vfs {

void File::apply(const Change& change, Bytes& to) {
  if (change.truncates) return to.resize(change.at);
  to.resize(std::max<std::uint64_t>(to.size(), change.at + change.bytes.size()));
  change.bytes.copy(to.data() + change.at, change.bytes.size());
}

void File::write(std::uint64_t at, BytesView bytes) {
  constexpr std::size_t empty_frame_bytes = 64;
  if (bytes.size() > empty_frame_bytes) written_at_ = at;
  written_up_to_ = std::max<std::uint64_t>(written_up_to_, at + bytes.size());
  bad_blocks_.erase(bad_blocks_.lower_bound(at / block_bytes),
                    bad_blocks_.lower_bound((at + bytes.size() + block_bytes - 1) / block_bytes));
  apply(unsynced_.emplace_back(Change{.at = at, .bytes = Bytes(bytes)}), cached_);
}

void File::truncate(std::uint64_t size) {
  written_up_to_ = allocated();
  apply(unsynced_.emplace_back(Change{.at = size, .truncates = true}), cached_);
}

void File::sync() {
  for (const Change& change : std::exchange(unsynced_, {})) apply(change, durable_);
}

void File::fail_sync(Fate& fate) {
  for (const Change& change : std::exchange(unsynced_, {})) keep_what_survives(change, fate);
}

void File::lose_power(Fate& fate) {
  fail_sync(fate);
  cached_ = durable_;
}

/// A sector beyond the end may also be lost in another way: its place is there, and holds zeros.
void File::keep_what_survives(const Change& change, Fate& fate) {
  if (change.truncates) {
    if (fate.spares()) apply(change, durable_);
    return;
  }
  const std::uint64_t end = change.at + change.bytes.size();
  for (std::uint64_t from = change.at; from < end;) {
    const std::uint64_t to = std::min(end, (from / sector_bytes + 1) * sector_bytes);
    if (fate.spares())
      apply({.at = from, .bytes = change.bytes.substr(from - change.at, to - from)}, durable_);
    else if (to > durable_.size() && fate.spares())
      durable_.resize(to);
    from = to;
  }
}

void File::flip_bit(std::uint64_t bit) {
  for (Bytes* image : {&cached_, &durable_})
    if (bit / 8 < image->size()) (*image)[bit / 8] = static_cast<char>((*image)[bit / 8] ^ (1 << (bit % 8)));
}

void File::fill_block(std::uint64_t block, char byte) {
  for (Bytes* image : {&cached_, &durable_})
    for (std::uint64_t at = block * block_bytes; at < image->size() && at / block_bytes == block; ++at)
      (*image)[at] = byte;
}

void File::break_block(std::uint64_t block) {
  fill_block(block, '\0');
  bad_blocks_.insert(block);
}

bool File::is_readable(std::uint64_t at, std::uint64_t size) const {
  const auto bad = bad_blocks_.lower_bound(at / block_bytes);
  return bad == bad_blocks_.end() || *bad * block_bytes >= at + size;
}

}  // namespace starling::sim::vfs
