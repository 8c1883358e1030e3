#include "gateway/large/upload.hpp"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>

#include <fmt/format.h>

#include "base/hash.hpp"
#include "gateway/large/chunks.hpp"
#include "gateway/large/commit.hpp"
#include "gateway/large/index.hpp"

namespace starling::gateway::large {

namespace {

/// Makes the same bytes of the same chunk one write, however often they are sent. Other bytes become a sibling.
std::uint64_t request_id_of(const ring::Key& key, BytesView value) {
  return std::max<std::uint64_t>(1, hash64(fmt::format("{:x}/{:x}", hash64(key.bytes), hash64(value))));
}

class Upload final : public Task::State {
 public:
  Upload(Task& task, UploadToken token, Then<const UploadToken&> then)
      : task_(task), token_(std::move(token)), writer_(task.gateway().uploads, token_.upload), then_(std::move(then)) {}

  /// Writes the index, then the entry, then chunks, so that the sweep finds whatever an interruption leaves.
  void begin() {
    const ring::Key index = key_of_index(index_of(token_.upload));
    task_.get(Purpose::upload_record, index, {}, [this, index](port::GetReply&& read) {
      Uploads uploads = join_index(read.values);
      uploads.insert(token_.upload);
      task_.put(Purpose::upload_record, {.key = index, .value = encode(uploads), .context = read.context},
                [this](auto&&) { write_entry(task_, token_.upload, {.key = token_.key}, {}, [this] { on_open(); }); });
    });
  }

  void resume() {
    if (writer_.skip_check()) return advance();
    read_open_entry(task_, token_.upload, [this](auto&&, auto&&) { on_open(); });
  }

 private:
  void on_open() {
    writer_.checked();
    advance();
  }

  void advance() {
    const std::size_t size = task_.gateway().chunk_bytes;
    const std::size_t window = task_.gateway().budget.tight() ? 1 : writer_.window();
    // The window starts at the oldest unacknowledged chunk: find_end() relies on that.
    while (in_flight_.empty() || token_.bytes / size - *in_flight_.begin() < window) {
      if (task_.body_bytes() < size && !task_.body_ended()) return task_.await_body(size, [this] { advance(); });
      if (task_.body_bytes() == 0) break;
      write_chunk(token_.bytes / size, task_.take_body(size));
    }
    if (in_flight_.empty()) then_(token_);
  }

  void write_chunk(std::uint64_t number, Bytes value) {
    in_flight_.insert(number);
    token_.bytes += value.size();
    port::PutRequest put{.key = key_of_chunk(token_.upload, number), .value = std::move(value), .w = task_.options().w};
    put.request_id = request_id_of(put.key, put.value);
    task_.put(Purpose::chunk, std::move(put), [this, number](port::PutReply&& written) {
      written.siblings > 1 ? compare_siblings(number) : on_stored(number);
    });
  }

  /// Reads the chunk back. Retries of the same bytes may have left siblings too, but a read shows those as one.
  void compare_siblings(std::uint64_t number) {
    task_.get(Purpose::chunk, key_of_chunk(token_.upload, number), {}, [this, number](port::GetReply&& read) {
      if (read.values.size() <= 1) return on_stored(number);
      task_.fail({ErrorCode::invalid, fmt::format("other bytes were sent before at {}: begin a new upload",
                                                  number * task_.gateway().chunk_bytes)});
    });
  }

  void on_stored(std::uint64_t number) {
    const auto next = [this, number](auto&&...) {
      in_flight_.erase(number);
      advance();
    };
    // A long stream has to notice an abort.
    constexpr std::uint64_t check_every = 256;
    (number + 1) % check_every == 0 ? read_open_entry(task_, token_.upload, next) : next();
  }

  Task& task_;
  UploadToken token_;  ///< at the end of the chunks sent
  ActiveUploads::Writer writer_;
  Then<const UploadToken&> then_;
  std::set<std::uint64_t> in_flight_;
};

}  // namespace

void begin_upload(Task& task, const ring::Key& key, Then<const UploadToken&> then) {
  const Gateway& gateway = task.gateway();
  if (const std::string older = gateway.older_member(envelopes_since); !older.empty())
    return task.fail(
        {ErrorCode::unsupported,
         fmt::format("node {} runs a release that does not support values of more than 8 MiB: upgrade it first",
                     older)});
  task.make<Upload>(UploadToken{{gateway.wall_time(), gateway.random()}, key, 0}, std::move(then)).begin();
}

void resume_upload(Task& task, const UploadToken& token, Then<const UploadToken&> then) {
  if (token.bytes % task.gateway().chunk_bytes != 0)
    return task.fail({ErrorCode::invalid,
                      fmt::format("this upload ended with its {} bytes: only after a multiple of {} can more follow",
                                  token.bytes, task.gateway().piece_bytes())});
  task.make<Upload>(token, std::move(then)).resume();
}

}  // namespace starling::gateway::large
