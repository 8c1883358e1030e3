#include "gateway/large/upload.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/ensure.hpp"
#include "base/hash.hpp"
#include "format/large/chunks.hpp"
#include "format/large/index.hpp"
#include "gateway/large/chunk_write.hpp"
#include "gateway/large/commit.hpp"
#include "gateway/large/find_end.hpp"

namespace starling::gateway::large {

using namespace format::large;

namespace {

/// Returns a value of the chunk that the write with this id did not store, or null.
const Bytes* other_value(const ring::Key& key, const port::GetReply& read, std::uint64_t id) {
  const auto other =
      std::ranges::find_if(read.values, [&](const Bytes& value) { return request_id_of(key, value) != id; });
  return other == read.values.end() ? nullptr : &*other;
}

class Upload final : public Task::State {
 public:
  Upload(Task& task, UploadToken token, Declared declared, Then<const UploadToken&> then)
      : task_(task),
        token_(std::move(token)),
        declared_(std::move(declared)),
        writer_(task.gateway().uploads, token_.upload),
        then_(std::move(then)) {
    use_bucket_level(task, token_.key);
  }

  /// Writes the index, then the entry, then chunks, so that the sweep finds whatever an interruption leaves.
  void begin() {
    const ring::Key index = key_of_index(index_of(token_.upload));
    task_.get(Purpose::upload_record, index, {}, [this, index](port::GetReply&& read) {
      Uploads uploads = join_index(read.values);
      uploads.insert(token_.upload);
      task_.put(Purpose::upload_record, {.key = index, .value = encode(uploads), .context = read.context},
                [this](auto&&) {
                  write_entry(task_, token_.upload,
                              {.key = token_.key, .declared = std::exchange(declared_, {}), .commit = Entry::no_commit},
                              {}, [this] { on_open(); });
                });
    });
  }

  void resume() {
    resumed_ = true;
    fingerprint_ = 0;
    unsized_ = declared_.unsized();
    if (unsized_) declared_.whole = false;
    // A skipped check can only waste chunks: the commit reads the entry itself.
    if (writer_.skip_check()) return check_gaps();
    read_open_entry(task_, token_.upload, [this](auto&&, auto&&) { on_open(); });
  }

 private:
  void on_open() {
    writer_.checked();
    check_gaps();
  }

  /// Looks up the earlier pieces that must be stored by now, so that few are left for the commit to check.
  void check_gaps() {
    const std::uint64_t window = chunks_ahead_max * task_.gateway().chunk_bytes;
    const std::uint64_t end = token_.bytes + task_.body_bytes();
    if (!token_.complete_to || end <= *token_.complete_to + window) return declare_early();
    const std::uint64_t due = std::min(end - window, token_.bytes);
    const std::uint64_t from = *token_.complete_to;
    walk_chunks(task_, token_, from, std::min(due, from + 2 * window), nullptr, [this, due](std::uint64_t to) {
      token_.complete_to = to;
      // A piece far past a gap would mislead the binary search for the end, so the entry has to say so first.
      if (to >= due) return advance();
      update_entry(
          task_, token_.upload, [](Entry& entry) { entry.sparse = true; }, [this] { advance(); });
    });
  }

  /// Records the size of a piece that adds to the stored bytes before its body arrives, since that may be cut off.
  void declare_early() {
    if (task_.body_ended() || (declared_.bytes == 0 && !unsized_)) return advance();
    if (unsized_ && task_.body_bytes() == 0) return task_.await_body(1, [this] { declare_early(); });
    if (unsized_) declared_.bytes = token_.bytes + 1;
    const ring::Key first = key_of_chunk(token_.upload, token_.bytes / task_.gateway().chunk_bytes);
    task_.get(Purpose::chunk, first, {}, [this](port::GetReply&& read) {
      if (!read.values.empty()) return advance();
      record_declared([this] { advance(); });
    });
  }

  void advance() {
    if (checking_) return;
    if (refused_) return fail_when_idle();
    const std::size_t size = task_.gateway().chunk_bytes;
    const std::size_t window = task_.gateway().budget.tight() ? 1 : writer_.window();
    // The window starts at the oldest unacknowledged chunk: find_end() relies on that.
    while (in_flight_.empty() || token_.bytes / size - *in_flight_.begin() < window) {
      if (task_.body_bytes() < size && !task_.body_ended()) return task_.await_body(size, [this] { advance(); });
      if (task_.body_bytes() == 0) break;
      if (resumed_ && token_.bytes / size >= checked_to_) return check_chunks(token_.bytes / size);
      write_chunk(token_.bytes / size);
    }
    if (!in_flight_.empty()) return;
    checking_ = true;
    if (unsized_) declared_.merge({.bytes = token_.bytes, .whole = true});
    record_declared([this] { finish(); });
  }

  /// Waits for the chunks in flight, because each may have to be retracted.
  void fail_when_idle() {
    if (!in_flight_.empty()) return;
    task_.fail({ErrorCode::invalid, fmt::format("other bytes were sent before at {}: begin a new upload",
                                                *refused_ * task_.gateway().chunk_bytes)});
  }

  /// Compares the next chunks that have arrived with the stored ones. None is written if one has other bytes.
  void check_chunks(std::uint64_t first) {
    const std::size_t size = task_.gateway().chunk_bytes;
    const std::uint64_t arrived = (task_.body_bytes() + (task_.body_ended() ? size - 1 : 0)) / size;
    checking_ = true;
    checks_left_ = task_.gateway().budget.tight() ? 1 : std::min(arrived, chunks_read_together);
    checked_to_ = first + checks_left_;
    for (std::uint64_t number = first; number < checked_to_; ++number)
      task_.get(Purpose::chunk, key_of_chunk(token_.upload, number), {},
                [this, number, size, offset = (number - first) * size](port::GetReply&& read) {
                  on_checked(number, task_.peek_body(offset + size).substr(offset), read.values);
                });
  }

  void on_checked(std::uint64_t number, BytesView chunk, const std::vector<Bytes>& stored) {
    if (std::ranges::any_of(stored, [&](const Bytes& value) { return value != chunk; }))
      refused_ = std::min(number, refused_.value_or(number));
    adds_chunks_ |= stored.empty();
    ensure(checking_ && checks_left_ > 0, "writing pauses until every chunk of a check is compared");
    if (--checks_left_ > 0) return;
    const auto next = [this] {
      checking_ = false;
      advance();
    };
    if (adds_chunks_ && !refused_) return record_declared(next);
    next();
  }

  /// Runs only once the piece has matched the stored chunks, so that a refused piece declares nothing.
  void record_declared(const Then<>& then) {
    if (declared_ == Declared{}) return then();
    update_entry(
        task_, token_.upload, [this](Entry& entry) { entry.declared.merge(std::exchange(declared_, {})); }, then);
  }

  void write_chunk(std::uint64_t number) {
    ensure(!refused_, "a piece writes no new chunk after one that differs");
    ensure(!resumed_ || number < checked_to_, "a resumed upload compares a chunk before it writes it");
    port::PutRequest put = chunk_write(task_, token_, number, task_.take_body(task_.gateway().chunk_bytes));
    in_flight_.insert(number);
    token_.bytes += put.value.size();
    if (fingerprint_ != 0) fingerprint_ = hash64(fmt::format("{:x}/{:x}", fingerprint_, hash64(put.value)));
    const std::uint64_t id = put.request_id;
    task_.put(Purpose::chunk, std::move(put), [this, number, id](port::PutReply&& written) {
      // The write has no context, so it cannot replace bytes that another piece stored after the check.
      if (written.siblings > 1) return retract_if_raced(number, id);
      on_stored(number);
    });
  }

  /// Yields to a concurrent piece with other bytes, which may have been acknowledged and committed.
  void retract_if_raced(std::uint64_t number, std::uint64_t id) {
    const ring::Key key = key_of_chunk(token_.upload, number);
    task_.get(Purpose::chunk, key, {}, [this, key, number, id](port::GetReply&& read) {
      const Bytes* other = other_value(key, read, id);
      if (other == nullptr) return on_stored(number);
      refused_ = number;
      const port::PutRequest theirs = chunk_write(task_, token_, number, *other);
      task_.put(Purpose::chunk, {.key = key, .value = *other, .context = read.context, .compress = theirs.compress},
                [this, number, kept = theirs.request_id](auto&&) { close_unless_kept(number, kept); });
    });
  }

  /// Forbids the commit if two pieces have yielded to each other.
  void close_unless_kept(std::uint64_t number, std::uint64_t kept) {
    const ring::Key key = key_of_chunk(token_.upload, number);
    task_.get(Purpose::chunk, key, {}, [this, key, number, kept](port::GetReply&& read) {
      if (other_value(key, read, kept) == nullptr) return on_stored(number);
      const auto close = [](Entry& entry) {
        if (entry.bytes == 0) entry.unused = Entry::aborted;
      };
      update_entry(task_, token_.upload, close, [this, number] { on_stored(number); });
    });
  }

  /// Looks for an earlier attempt of the request: replicas recognise a retry only if it has the same manifest.
  void finish() {
    ensure(in_flight_.empty() && !refused_, "a piece is acknowledged only when all its chunks are stored");
    if (fingerprint_ == 0 || token_.bytes <= task_.gateway().inline_bytes_max) return then_(token_);
    const auto record = [this](Entry& entry) {
      entry.fingerprint = fingerprint_;
      entry.bytes = token_.bytes;  // lets the sweep delete the chunks of a retry
    };
    update_entry(task_, token_.upload, record, [this] {
      task_.send(Purpose::client,
                 port::GetRequest{.key = token_.key, .r = {}, .timeout = task_.options().timeout, .hidden = true},
                 [this](port::ClientReply&& reply) {
                   std::vector<UploadId> candidates;
                   if (const auto* read = std::get_if<port::GetReply>(&reply))
                     for (const Bytes& value : read->values)
                       if (const auto manifest = manifest_in(value); manifest && manifest->bytes == token_.bytes)
                         candidates.push_back(manifest->upload);
                   find_attempt(std::move(candidates));
                 });
    });
  }

  void find_attempt(std::vector<UploadId> candidates) {
    if (candidates.empty()) return then_(token_);
    const UploadId id = candidates.back();
    candidates.pop_back();
    task_.get(Purpose::upload_record, key_of_entry(id), {}, [this, id, candidates](port::GetReply&& read) {
      const auto entry = join_entries(read.values);
      if (!entry || !entry->in_use() || entry->fingerprint != fingerprint_) return find_attempt(candidates);
      then_({id, token_.key, token_.bytes});
    });
  }

  void on_stored(std::uint64_t number) {
    const auto next = [this, number](auto&&...) {
      in_flight_.erase(number);
      advance();
    };
    // A long stream has to notice an abort.
    constexpr std::uint64_t check_every = 256;
    if ((number + 1) % check_every == 0) return read_open_entry(task_, token_.upload, next);
    next();
  }

  Task& task_;
  UploadToken token_;  ///< at the end of the chunks sent
  Declared declared_;  ///< not recorded yet
  ActiveUploads::Writer writer_;
  Then<const UploadToken&> then_;
  std::set<std::uint64_t> in_flight_;
  std::uint64_t fingerprint_ = task_.options().request_id;
  std::optional<std::uint64_t> refused_;  ///< a chunk that has other bytes
  std::uint64_t checked_to_ = 0;          ///< the first chunk whose check has not begun
  std::uint64_t checks_left_ = 0;
  bool adds_chunks_ = false;
  bool resumed_ = false;   ///< other requests may have written chunks
  bool unsized_ = false;   ///< the end of the body declares the size
  bool checking_ = false;  ///< no further chunk may start
};

}  // namespace

void begin_upload(Task& task, const ring::Key& key, const Declared& declared, Then<const UploadToken&> then) {
  const Gateway& gateway = task.gateway();
  if (const std::string older = gateway.older_member(ring::Feature::envelopes); !older.empty())
    return task.fail(
        {ErrorCode::unsupported,
         fmt::format("node {} runs a release that does not support values of more than 8 MiB: upgrade it first",
                     older)});
  task.gateway().has_large_values = true;
  task.make<Upload>(UploadToken{{gateway.wall_time(), gateway.random()}, key, 0}, declared, std::move(then)).begin();
}

void resume_upload(Task& task, const UploadToken& token, const Declared& declared, Then<const UploadToken&> then) {
  if (token.bytes % task.gateway().chunk_bytes != 0)
    return task.fail({ErrorCode::invalid,
                      fmt::format("this upload ended with its {} bytes: only after a multiple of {} can more follow",
                                  token.bytes, task.gateway().piece_bytes())});
  task.make<Upload>(token, declared, std::move(then)).resume();
}

}  // namespace starling::gateway::large
