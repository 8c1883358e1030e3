#include "gateway/large/find_end.hpp"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "format/large/chunks.hpp"
#include "gateway/large/chunk_write.hpp"
#include "gateway/large/commit.hpp"

namespace starling::gateway::large {

using namespace format::large;

namespace {

/// Which chunks count as stored.
enum class Stored : std::uint8_t { anywhere, on_quorum };

class Walk final : public Task::State {
 public:
  Walk(Task& task, UploadToken token, std::uint64_t to, Stored stored, Then<BytesView> visit, Then<std::uint64_t> then)
      : task_(task),
        token_(std::move(token)),
        to_(to),
        confirms_(stored == Stored::on_quorum && commits_use_majority(task)),
        visit_(std::move(visit)),
        then_(std::move(then)) {}

  void step() {
    if (token_.bytes >= to_ || token_.bytes % size_ != 0) return end(token_.bytes);
    if (ahead_.empty()) return read_ahead();
    port::GetReply read = std::move(ahead_.front());
    ahead_.pop_front();
    if (read.values.empty() || read.values.front().empty()) return end(token_.bytes);
    on_chunk(std::move(read.values.front()), confirms_ && !read.unanimous && read.values.size() == 1);
  }

 private:
  void read_ahead() {
    const QuorumLevel r = confirms_ ? QuorumLevel{QuorumLevel::Kind::quorum} : QuorumLevel{};
    const std::uint64_t left = (to_ - token_.bytes - 1) / size_ + 1;
    reading_ = task_.gateway().budget.tight() ? 1 : std::min(left, chunks_read_together);
    ahead_.resize(reading_);
    for (std::size_t i = 0; i < ahead_.size(); ++i)
      task_.get(Purpose::chunk, key_of_chunk(token_.upload, token_.bytes / size_ + i), r,
                [this, i](port::GetReply&& read) {
                  ahead_[i] = std::move(read);
                  if (--reading_ == 0) step();
                });
  }

  void on_chunk(Bytes value, bool writes_again) {
    if (visit_) visit_(value);
    const std::uint64_t at = std::exchange(token_.bytes, token_.bytes + value.size());
    if (!writes_again) return step();
    task_.send(Purpose::chunk, chunk_write(task_, token_, at / size_, std::move(value)),
               [this, at](port::ClientReply&& reply) {
                 if (std::holds_alternative<port::PutReply>(reply)) return step();
                 end(at);
               });
  }

  void end(std::uint64_t at) {
    ahead_.clear();
    then_(at);
  }

  Task& task_;
  UploadToken token_;  ///< at the next chunk
  std::uint64_t to_;
  bool confirms_;
  Then<BytesView> visit_;
  Then<std::uint64_t> then_;
  std::uint64_t size_ = task_.gateway().chunk_bytes;
  std::deque<port::GetReply> ahead_;  ///< the next chunks, which are read together
  std::size_t reading_{};
};

void walk_to_end(Task& task, const UploadToken& from, Stored stored, Then<const UploadToken&> then) {
  const auto at_end = [from, next = std::move(then)](std::uint64_t end) { next({from.upload, from.key, end}); };
  task.make<Walk>(from, UINT64_MAX, stored, nullptr, at_end).step();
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
  task.make<Walk>(UploadToken{token.upload, token.key, from}, to, Stored::on_quorum, std::move(visit), std::move(then))
      .step();
}

void find_end(Task& task, const UploadToken& token, Then<const UploadToken&> then) {
  use_bucket_level(task, token.key);
  EndSearch{task, token, Stored::anywhere, std::move(then)}.search();
}

void find_progress(Task& task, const UploadToken& token, const Then<const UploadToken&, const Entry&>& then) {
  use_bucket_level(task, token.key);
  const UploadToken start{token.upload, token.key, token.known_stored()};
  read_open_entry(task, token.upload, [&task, start, then](Entry&& entry, auto&&) {
    const auto found = [entry, then](const UploadToken& end) { then(end, entry); };
    entry.sparse ? walk_to_end(task, start, Stored::on_quorum, found)
                 : EndSearch{task, start, Stored::on_quorum, found}.search();
  });
}

}  // namespace starling::gateway::large
