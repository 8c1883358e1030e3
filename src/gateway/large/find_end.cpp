#include "gateway/large/find_end.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "gateway/large/chunk_write.hpp"
#include "gateway/large/chunks.hpp"
#include "gateway/large/commit.hpp"

namespace starling::gateway::large {

namespace {

/// Which chunks count as stored.
enum class Stored : std::uint8_t { anywhere, on_quorum };

struct Walk {
  Task& task;
  UploadToken token;  ///< at the next chunk
  std::uint64_t to;
  Stored stored;
  Then<BytesView> visit;
  Then<std::uint64_t> then;

  void step() const {
    const std::uint64_t size = task.gateway().chunk_bytes;
    if (token.bytes >= to || token.bytes % size != 0) return then(token.bytes);
    const bool confirms = stored == Stored::on_quorum && commits_use_majority(task);
    const QuorumLevel r = confirms ? QuorumLevel{QuorumLevel::Kind::quorum} : QuorumLevel{};
    task.get(Purpose::chunk, key_of_chunk(token.upload, token.bytes / size), r,
             [walk = *this, confirms](port::GetReply&& read) {
               if (read.values.empty() || read.values.front().empty()) return walk.then(walk.token.bytes);
               walk.on_chunk(std::move(read.values.front()), confirms && !read.unanimous && read.values.size() == 1);
             });
  }

  void on_chunk(Bytes value, bool writes_again) const {
    if (visit) visit(value);
    Walk next = *this;
    next.token.bytes += value.size();
    if (!writes_again) return next.step();
    task.send(Purpose::chunk, chunk_write(task, token, token.bytes / task.gateway().chunk_bytes, std::move(value)),
              [next, at = token.bytes](port::ClientReply&& reply) {
                std::holds_alternative<port::PutReply>(reply) ? next.step() : next.then(at);
              });
  }
};

void walk_to_end(Task& task, const UploadToken& from, Stored stored, Then<const UploadToken&> then) {
  const auto at_end = [from, next = std::move(then)](std::uint64_t end) { next({from.upload, from.key, end}); };
  Walk{task, from, UINT64_MAX, stored, nullptr, at_end}.step();
}

/// An exponential, then binary search finds a stored chunk followed by a missing one. Chunks are written in a window,
/// so other gaps can only lie shortly before it; those chunks are checked one by one.
struct EndSearch {
  Task& task;
  UploadToken token;
  Stored stored;
  Then<const UploadToken&> then;
  std::uint64_t size = task.gateway().chunk_bytes;
  std::uint64_t low = token.bytes / size;  ///< the chunk before it is stored
  std::optional<std::uint64_t> missing{};
  std::uint64_t stride = 1;

  void search() {
    if (token.bytes % size != 0) return then(token);
    if (missing && low >= *missing) {
      token.bytes = std::max(token.bytes, (low - std::min(low, chunks_ahead_max)) * size);
      return walk_to_end(task, token, stored, std::move(then));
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

void walk_chunks(Task& task, const UploadToken& token, std::uint64_t from, std::uint64_t to, Then<BytesView> visit,
                 Then<std::uint64_t> then) {
  Walk{task, {token.upload, token.key, from}, to, Stored::on_quorum, std::move(visit), std::move(then)}.step();
}

void find_end(Task& task, const UploadToken& token, Then<const UploadToken&> then) {
  EndSearch{task, token, Stored::anywhere, std::move(then)}.search();
}

void find_progress(Task& task, const UploadToken& token, const Then<const UploadToken&, const Entry&>& then) {
  const UploadToken start{token.upload, token.key, token.known_stored()};
  read_open_entry(task, token.upload, [&task, start, then](Entry&& entry, auto&&) {
    const auto found = [entry, then](const UploadToken& end) { then(end, entry); };
    entry.sparse ? walk_to_end(task, start, Stored::on_quorum, found)
                 : EndSearch{task, start, Stored::on_quorum, found}.search();
  });
}

}  // namespace starling::gateway::large
