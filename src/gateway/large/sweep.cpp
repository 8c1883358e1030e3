#include "gateway/large/sweep.hpp"

#include <cstdint>

#include "gateway/large/chunks.hpp"
#include "gateway/large/cleanup.hpp"
#include "gateway/large/commit.hpp"
#include "gateway/large/index.hpp"

namespace starling::gateway::large {

namespace {

constexpr port::QuorumLevel from_all{port::QuorumLevel::Kind::all, 0};

/// After a failure, the current upload or index is left to the next sweep.
class Sweep final : public Task::State {
 public:
  Sweep(Task& task, WallTime now) : task_(task), now_(now) {}

  void next_index() {
    if (indexes_read_ == index_keys) return task_.finish(Done{deleted_});
    task_.on_failure = [this] { next_index(); };
    index_key_ = key_of_index(indexes_read_++);
    task_.get(Purpose::sweep, index_key_, {}, [this](port::GetReply&& read) {
      index_ = std::move(read);
      kept_ = unvisited_ = join_index(index_.values);
      next_upload();
    });
  }

 private:
  void next_upload() {
    if (unvisited_.empty()) return update_index();
    task_.on_failure = [this] { next_upload(); };
    upload_ = unvisited_.extract(unvisited_.begin()).value();
    task_.get(Purpose::sweep, key_of_entry(upload_), from_all, [this](port::GetReply&& read) { on_entry(read); });
  }

  void update_index() {
    if (kept_ == join_index(index_.values)) return next_index();
    task_.on_failure = [this] { next_index(); };
    task_.put(Purpose::sweep,
              {.key = index_key_, .tombstone = kept_.empty(), .value = encode(kept_), .context = index_.context},
              [this](auto&&) { next_index(); });
  }

  void on_entry(const port::GetReply& read) {
    const bool expired = older_than(upload_.begun, upload_lifetime);
    if (read.values.empty() && expired) kept_.erase(upload_);
    auto entry = join_entries(read.values);
    if (!entry || (entry->in_use() && entry->bytes == 0 && !expired)) return next_upload();
    entry_ = *std::move(entry);
    entry_read_ = read;
    task_.get(Purpose::sweep, entry_.key, from_all, [this](port::GetReply&& value) { on_value(value); });
  }

  void on_value(const port::GetReply& read) {
    if (refers_to(read, upload_)) return entry_.in_use() ? next_upload() : mark({});
    if (entry_.in_use() || entry_.unused == Entry::aborted) return mark(now_);
    if (!older_than(entry_.unused, sweep_grace)) return next_upload();
    delete_chunks(task_, {upload_, entry_, entry_read_.values, from_all}, [this] { delete_entry(); });
  }

  void mark(WallTime unused) {
    entry_.unused = unused;
    entry_.restoring = false;
    write_entry(task_, upload_, entry_, entry_read_.context, [this] { next_upload(); });
  }

  void delete_entry() {
    task_.put(Purpose::sweep, {.key = key_of_entry(upload_), .tombstone = true, .context = entry_read_.context},
              [this](auto&&) {
                kept_.erase(upload_);
                ++deleted_;
                next_upload();
              });
  }

  bool older_than(WallTime moment, Duration age) const {
    return now_.unix_ms > moment.unix_ms + static_cast<std::uint64_t>(age / 1ms);
  }

  Task& task_;
  WallTime now_;
  std::uint32_t indexes_read_ = 0;
  ring::Key index_key_;
  port::GetReply index_;
  Uploads unvisited_;
  Uploads kept_;
  UploadId upload_;
  Entry entry_;
  port::GetReply entry_read_;
  std::uint64_t deleted_ = 0;
};

}  // namespace

void sweep(Task& task, WallTime now) { task.make<Sweep>(now).next_index(); }

}  // namespace starling::gateway::large
