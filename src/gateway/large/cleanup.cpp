#include "gateway/large/cleanup.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "format/large/chunks.hpp"
#include "format/large/index.hpp"
#include "gateway/large/commit.hpp"
#include "gateway/large/find_end.hpp"
#include "gateway/large/sweep.hpp"

namespace starling::gateway::large {

using namespace format::large;

namespace {

constexpr port::QuorumLevel majority{port::QuorumLevel::Kind::quorum, 0};

/// Deletes the first `count` chunks, last first, so that a search from the start finds those an interruption leaves.
void delete_below(Task& task, const ClosedUpload& upload, std::uint64_t count, const Then<>& then) {
  ensure(!upload.entry.in_use(), "chunks are deleted only after their entry forbids a commit");
  if (count == 0) return then();
  const ring::Key key = key_of_chunk(upload.id, count - 1);
  const auto next = [&task, upload, count, then] { delete_below(task, upload, count - 1, then); };
  task.get(Purpose::chunk, key, upload.r, [&task, upload, key, next](port::GetReply&& chunk) {
    if (chunk.values.empty()) return next();
    const port::PutRequest removal{.key = key, .tombstone = true, .context = std::move(chunk.context)};
    task.get(
        Purpose::upload_record, key_of_entry(upload.id), upload.r,
        [&task, upload, removal, next](port::GetReply&& entry) {
          // An unknown sibling may be from a commit or restore that needs the chunks.
          const auto known = [&](const Bytes& sibling) { return std::ranges::count(upload.siblings, sibling) > 0; };
          if (entry.values.empty() || !std::ranges::all_of(entry.values, known))
            return task.fail({ErrorCode::unavailable, "the upload changed while its chunks were deleted: try again"});
          task.put(Purpose::chunk, removal, [next](auto&&) { next(); });
        });
  });
}

/// Returns a bound on the chunk numbers of an upload that has reached so many bytes.
std::uint64_t chunk_limit(const Task& task, std::uint64_t bytes) {
  return bytes / task.gateway().chunk_bytes + chunks_ahead_max;
}

/// Continues with the bytes that an upload has reached, at least 1. Aborts and interrupted restores leave gaps up to
/// the size in the entry, so the search starts after it.
void find_extent(Task& task, const UploadId& id, const Entry& entry, const Then<std::uint64_t>& then) {
  const std::uint64_t start = entry.bytes == 0 ? 0 : chunk_limit(task, entry.bytes) * task.gateway().chunk_bytes;
  const std::uint64_t known = std::max<std::uint64_t>(entry.bytes, 1);
  find_end(task, {id, entry.key, start},
           [start, known, then](const UploadToken& end) { then(end.bytes > start ? end.bytes : known); });
}

void close_and_delete(Task& task, const UploadId& id, const Entry& entry, const Bytes& context) {
  const std::uint64_t commit = entry.commit == Entry::no_commit ? Entry::no_commit : 0;
  find_extent(task, id, entry, [&task, id, key = entry.key, commit, context](std::uint64_t bytes) {
    const Entry aborted{.key = key, .bytes = bytes, .unused = Entry::aborted, .commit = commit};
    const ClosedUpload closed{id, aborted, {encode(aborted)}, majority};
    // The entry comes first. A commit that read it too early has left a sibling, at which delete_below() stops.
    write_entry(task, id, aborted, context, [&task, closed, bytes] {
      delete_below(task, closed, chunk_limit(task, bytes), [&task] { task.finish(Done{}); });
    });
  });
}

/// Returns the entry, unless one of its siblings shows that a commit has begun.
std::optional<Entry> uncommitted_entry(const Task& task, const std::vector<Bytes>& siblings) {
  if (siblings.empty()) return std::nullopt;
  // Each is checked by itself, because in the join an abort would hide a concurrent commit.
  for (const Bytes& sibling : siblings) {
    const auto entry = decode_entry(sibling);
    if (!entry) return std::nullopt;
    if (entry->bytes != 0 && entry->unused != Entry::aborted && !entry->leased(task.gateway().wall_time()))
      return std::nullopt;
  }
  return *join_entries(siblings);
}

/// Forbids further commits of an upload whose commit has begun, and finishes the task.
void withdraw(Task& task, const UploadId& id, const port::GetReply& read) {
  auto entry = join_entries(read.values);
  if (!entry || !entry->in_use() || std::exchange(entry->withdrawn, true)) return task.finish(Done{});
  // The manifest may still arrive at the key, so the chunks stay until the sweep finds them unreferenced.
  write_entry(task, id, *entry, read.context, [&task] { task.finish(Done{}); });
}

class UploadListing final : public Task::State {
 public:
  UploadListing(Task& task, bool recent) : task_(task), recent_(recent), now_(task.gateway().wall_time()) {}

  void advance() {
    if (list_.uploads.size() == batch_items_max || (unvisited_.empty() && indexes_read_ == index_keys))
      return task_.finish(std::move(list_));
    if (!unvisited_.empty()) return visit(unvisited_.extract(unvisited_.begin()).value());
    task_.get(Purpose::upload_record, key_of_index(indexes_read_++), {}, [this](port::GetReply&& read) {
      unvisited_ = join_index(read.values);
      if (recent_) std::erase_if(unvisited_, [this](const UploadId& id) { return age_ms(id) > recent_ms; });
      advance();
    });
  }

 private:
  static constexpr std::uint64_t recent_ms = 2 * upload_lifetime / 1ms;

  std::uint64_t age_ms(const UploadId& id) const { return now_.unix_ms - std::min(now_.unix_ms, id.begun.unix_ms); }

  void visit(UploadId id) {
    task_.get(Purpose::upload_record, key_of_entry(id), {}, [this, id](port::GetReply&& read) {
      const auto entry = uncommitted_entry(task_, read.values);
      if (!entry) return advance();
      const std::string_view state = entry->in_use() ? "open" : entry->leased(now_) ? "restoring" : "aborted";
      find_end(task_, {id, entry->key, 0}, [this, state](const UploadToken& end) {
        if (end.bytes > 0 || state != "aborted") list_.uploads.push_back({end, state, age_ms(end.upload)});
        advance();
      });
    });
  }

  Task& task_;
  bool recent_;
  WallTime now_;
  std::uint32_t indexes_read_ = 0;
  Uploads unvisited_;
  UploadList list_;
};

}  // namespace

bool refers_to(const port::GetReply& read, const UploadId& upload) {
  return std::ranges::any_of(read.values, [&](const Bytes& value) {
    const auto manifest = manifest_in(value);
    return manifest && manifest->upload == upload;
  });
}

void delete_chunks(Task& task, const ClosedUpload& upload, const Then<>& then) {
  find_extent(task, upload.id, upload.entry, [&task, upload, then](std::uint64_t bytes) {
    delete_below(task, upload, chunk_limit(task, bytes), then);
  });
}

void abort_upload(Task& task, const UploadId& upload, bool must_exist) {
  const auto leave = [&task, must_exist] {
    if (!must_exist) return task.finish(Done{});
    task.fail({ErrorCode::not_found, "no unfinished upload has this id: see 'kvcli uploads list'"});
  };
  task.get(Purpose::upload_record, key_of_entry(upload), {}, [=, &task](port::GetReply&& read) {
    auto entry = uncommitted_entry(task, read.values);
    if (!entry) return must_exist ? leave() : withdraw(task, upload, read);
    // A restore also leases a value that the key still has, to repair it.
    task.get(Purpose::upload_record, entry->key, majority, [&task, upload, entry, leave, read](port::GetReply&& value) {
      if (refers_to(value, upload)) return leave();
      close_and_delete(task, upload, *entry, read.context);
    });
  });
}

void list_uploads(Task& task, bool recent) { task.make<UploadListing>(recent).advance(); }

}  // namespace starling::gateway::large
