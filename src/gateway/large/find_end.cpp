#include "gateway/large/find_end.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "gateway/large/chunks.hpp"
#include "gateway/large/commit.hpp"

namespace starling::gateway::large {

namespace {

void walk_to_end(Task& task, const UploadToken& from, Then<const UploadToken&> then) {
  walk_chunks(task, from.upload, from.bytes, UINT64_MAX, nullptr, [from, next = std::move(then)](std::uint64_t end) {
    next({from.upload, from.key, end});
  });
}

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
      return walk_to_end(task, token, std::move(then));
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
};

}  // namespace

void walk_chunks(Task& task, const UploadId& upload, std::uint64_t from, std::uint64_t to, Then<BytesView> visit,
                 Then<std::uint64_t> then) {
  const std::uint64_t size = task.gateway().chunk_bytes;
  if (from >= to || from % size != 0) return then(from);
  task.get(Purpose::chunk, key_of_chunk(upload, from / size), {},
           [&task, upload, from, to, visit = std::move(visit), then = std::move(then)](port::GetReply&& read) {
             if (read.values.empty() || read.values.front().empty()) return then(from);
             if (visit) visit(read.values.front());
             walk_chunks(task, upload, from + read.values.front().size(), to, visit, then);
           });
}

void find_end(Task& task, const UploadToken& token, Then<const UploadToken&> then) {
  if (token.bytes % task.gateway().chunk_bytes != 0) return then(token);
  EndSearch{task, token, std::move(then)}.search();
}

void find_progress(Task& task, const UploadToken& token, const Then<const UploadToken&, const Entry&>& then) {
  const UploadToken start{token.upload, token.key, token.known_stored()};
  read_open_entry(task, token.upload, [&task, start, then](Entry&& entry, auto&&) {
    const auto found = [entry, then](const UploadToken& end) { then(end, entry); };
    entry.sparse ? walk_to_end(task, start, found) : find_end(task, start, found);
  });
}

}  // namespace starling::gateway::large
