#include "storage/digest_cache.hpp"

#include <sys/mman.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "base/ensure.hpp"

namespace starling::storage {

DigestCache::DigestCache(std::size_t entries) : groups_max_(std::max<std::size_t>(entries / 4, 1)) { clear(); }

std::uint64_t DigestCache::find(Token token) const {
  for (const Entry& entry : group_of(token).entries)
    if (entry.token == token.value) return entry.digest;
  return 0;
}

void DigestCache::clear() {
  constexpr std::size_t groups_at_first = 32 * 1024;
  used_ = std::min(groups_max_, groups_at_first);
  mask_ = std::bit_ceil(used_) - 1;
  const std::size_t bytes = groups_max_ * sizeof(Group);
  void* zeros = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  ensure(zeros != MAP_FAILED, "memory for a cache of digests");
  madvise(zeros, bytes, MADV_HUGEPAGE);  // A look at a random place is a miss of the TLB otherwise.
  groups_ = {static_cast<Group*>(zeros), Unmap{bytes}};
}

void DigestCache::Unmap::operator()(Group* groups) const { munmap(groups, bytes); }

void DigestCache::keep(Token token, std::uint64_t digest) {
  auto& entries = group_of(token).entries;
  auto place = std::ranges::find(entries, token.value, &Entry::token);
  const bool is_new = place == entries.end();
  if (is_new) place = std::ranges::find(entries, 0U, &Entry::digest);
  if (place == entries.end()) place = entries.end() - 1;
  std::move_backward(entries.begin(), place, place + 1);
  entries.front() = {token.value, digest};
  if (is_new && digest != 0 && used_ < groups_max_) add_group();
}

/// The new group takes its entries from the one whose number has one bit fewer.
void DigestCache::add_group() {
  Group& before = groups_[used_ - std::bit_floor(used_)];
  Group& added = groups_[used_++];
  mask_ = std::bit_ceil(used_) - 1;
  auto staying = before.entries.begin();
  auto moving = added.entries.begin();
  for (const Entry& entry : std::exchange(before.entries, {}))
    *(&group_of(Token{entry.token}) == &added ? moving : staying)++ = entry;
}

}  // namespace starling::storage
