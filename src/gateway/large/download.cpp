#include "gateway/large/download.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <vector>

#include <fmt/format.h>

#include "format/large/chunks.hpp"

namespace starling::gateway::large {

using namespace format::large;

namespace {

class Download final : public Task::State {
 public:
  Download(Task& task, const op::Read& read, Then<Bytes&&> then)
      : task_(task),
        left_(read),
        next_(read.offset / read.value.chunk_bytes),
        last_((read.offset + read.length - 1) / read.value.chunk_bytes),
        then_(std::move(then)) {
    if (!read.streamed) gathered_.reserve(read.length);
  }

  void read_ahead() {
    const std::uint64_t window = task_.gateway().budget.tight() ? 1 : 4;
    while (next_ <= last_ && next_ - first() < window) fetch(next_++, 0);
  }

 private:
  std::uint64_t first() const { return left_.offset / left_.value.chunk_bytes; }

  /// Asks one replica first, since a chunk never changes. The chunk is gone only if all replicas lack it.
  void fetch(std::uint64_t number, std::size_t misses) {
    using Level = port::QuorumLevel;
    const std::array levels{Level{Level::Kind::one, 0}, task_.options().r, Level{Level::Kind::all, 0}};
    if (misses == levels.size())
      return task_.fail(
          {ErrorCode::not_found,
           "the value was replaced or deleted while it was read, and its bytes are gone: read the key again"});
    task_.get(Purpose::chunk, key_of_chunk(left_.value.upload, number), levels[misses],
              [this, number, misses](port::GetReply&& read) {
                if (read.values.empty()) return fetch(number, misses + 1);
                on_chunk(number, read.values);
              });
  }

  void on_chunk(std::uint64_t number, std::vector<Bytes>& values) {
    const Manifest& manifest = left_.value;
    const std::uint64_t begin = number * manifest.chunk_bytes;
    // Concurrent restores leave equal siblings.
    const bool ambiguous = std::ranges::adjacent_find(values, std::not_equal_to()) != values.end();
    if (ambiguous || values.front().size() != std::min(manifest.chunk_bytes, manifest.bytes - begin))
      return task_.fail(
          {ErrorCode::storage_failed,
           fmt::format("the bytes from {} on are not those that were stored: write the value again", begin)});
    arrived_.emplace(number, std::move(values.front()));
    while (auto chunk = arrived_.extract(first())) deliver(std::move(chunk.mapped()));
    if (left_.length == 0) return then_(std::move(gathered_));
    if (!left_.streamed) return read_ahead();
    task_.await_reader([this] { read_ahead(); });
  }

  void deliver(Bytes bytes) {
    bytes.erase(0, left_.offset % left_.value.chunk_bytes);
    if (bytes.size() > left_.length) bytes.resize(left_.length);
    left_.offset += bytes.size();
    left_.length -= bytes.size();
    if (left_.streamed) return task_.emit(Data{std::move(bytes)});
    gathered_ += bytes;
  }

  Task& task_;
  op::Read left_;  ///< the range not delivered yet
  std::uint64_t next_;
  std::uint64_t last_;
  Then<Bytes&&> then_;
  std::map<std::uint64_t, Bytes> arrived_;  ///< out of order
  Bytes gathered_;
};

}  // namespace

void download(Task& task, op::Read read, Then<Bytes&&> then) {
  read.offset = std::min(read.offset, read.value.bytes);
  read.length = std::min(read.length, read.value.bytes - read.offset);
  if (read.length == 0) return then({});
  if (read.streamed || task.reserve(read.length)) task.make<Download>(read, std::move(then)).read_ahead();
}

}  // namespace starling::gateway::large
