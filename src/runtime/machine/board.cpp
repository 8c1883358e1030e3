#include "runtime/machine/board.hpp"

#include <sys/mman.h>

#include <new>

#include "base/ensure.hpp"

namespace starling::runtime {

Board& Board::create_shared() {
  void* memory = mmap(nullptr, sizeof(Board), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  ensure(memory != MAP_FAILED, "the kernel gave no shared memory");
  return *new (memory) Board;
}

NodeState Board::state_of(std::uint32_t number, Clock::time_point now) const {
  constexpr auto silence_max = 5s;
  const Entry& entry = entries_.at(number - 1);
  const NodeState state = entry.state;
  return state >= NodeState::outside && now - entry.heartbeat.load() > silence_max ? NodeState::down : state;
}

bool Board::should_accept(std::uint32_t number, std::uint32_t owner, Clock::time_point now) const {
  constexpr auto relieve_after = 1s;
  const NodeState state = state_of(number, now);
  if (state < NodeState::outside) return false;
  for (std::uint32_t other = 1; other <= entries_.size(); ++other)
    if (state_of(other, now) > state) return false;
  const Entry& entry = entries_.at(owner - 1);
  return owner == number || entry.state < state || now - entry.heartbeat.load() > relieve_after;
}

std::uint64_t Board::pool_index(std::uint32_t number, std::uint64_t entries, std::uint64_t part, std::size_t nodes) {
  (*this)[number].index_entries = entries;
  std::uint64_t total = 0;
  for (const Entry& entry : entries_) total += entry.index_entries;
  const std::uint64_t mean = total / nodes;
  return entries + part > mean ? entries + part - mean : 1;  // 0 would mean no limit
}

std::uint32_t Board::find_unready(Clock::time_point now) const {
  using enum NodeState;
  for (std::uint32_t number = 1; number <= entries_.size(); ++number)
    if (const NodeState state = state_of(number, now); state == down || state == stopping || state == unready)
      return number;
  return 0;
}

}  // namespace starling::runtime
