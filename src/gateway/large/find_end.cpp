#include "gateway/large/find_end.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "gateway/large/chunks.hpp"
#include "gateway/large/commit.hpp"

namespace starling::gateway::large {

namespace {

/// An exponential, then binary search finds a stored chunk followed by a missing one. Chunks are written in a window,
/// so other gaps can only lie shortly before it; those chunks are checked one by one.
struct EndSearch {
  Task& task;
  UploadToken token;
  Then<const UploadToken&> then;
  std::uint64_t size = task.gateway().chunk_bytes;
  std::uint64_t low = token.bytes / size;  ///< the chunk before it is stored
  std::optional<std::uint64_t> missing{};
  std::uint64_t stride = 1;

  void search() {
    if (missing && low >= *missing) {
      token.bytes = std::max(token.bytes, (low - std::min(low, chunks_ahead_max)) * size);
      return walk();
    }
    const std::uint64_t number = missing ? low + (*missing - low) / 2 : low + std::exchange(stride, stride * 2) - 1;
    task.get(Purpose::chunk, key_of_chunk(token.upload, number), {},
             [next = *this, number](port::GetReply&& read) mutable {
               if (read.values.empty())
                 next.missing = number;
               else
                 next.low = number + 1;
               next.search();
             });
  }

  void walk() {
    task.get(Purpose::chunk, key_of_chunk(token.upload, token.bytes / size), {},
             [next = *this](port::GetReply&& read) mutable {
               const std::size_t found = read.values.empty() ? 0 : read.values.front().size();
               next.token.bytes += found;
               found == next.size ? next.walk() : next.then(next.token);
             });
  }
};

}  // namespace

void find_end(Task& task, const UploadToken& token, Then<const UploadToken&> then) {
  if (token.bytes % task.gateway().chunk_bytes != 0) return then(token);
  EndSearch{task, token, std::move(then)}.search();
}

void find_progress(Task& task, const UploadToken& token, const Then<const UploadToken&>& then) {
  read_open_entry(task, token.upload, [&task, token, then](auto&&, auto&&) { find_end(task, token, then); });
}

}  // namespace starling::gateway::large
