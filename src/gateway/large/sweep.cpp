#include "gateway/large/sweep.hpp"

#include <cstdint>
#include <set>
#include <utility>

#include "base/ensure.hpp"
#include "format/large/chunks.hpp"
#include "format/large/index.hpp"
#include "gateway/large/cleanup.hpp"
#include "gateway/large/commit.hpp"

namespace starling::gateway::large {

using namespace format::large;

namespace {

constexpr port::QuorumLevel from_all{port::QuorumLevel::Kind::all, 0};
constexpr port::QuorumLevel from_majority{port::QuorumLevel::Kind::quorum, 0};

/// After a failure, the current upload or index is left to the next sweep.
class Sweep final : public Task::State {
 public:
  using Mode = op::Sweep::Mode;

  Sweep(Task& task, op::Sweep request) : task_(task), now_(request.now), mode_(request.mode) {}

  void next_index() {
    if (indexes_read_ == index_keys) return finish();
    task_.on_failure = [this] {
      complete_ = false;
      next_index();
    };
    index_key_ = key_of_index(indexes_read_++);
    task_.get(Purpose::sweep, index_key_, {}, [this](port::GetReply&& read) {
      index_ = std::move(read);
      kept_ = unvisited_ = join_index(index_.values);
      task_.gateway().has_large_values |= !kept_.empty();
      next_upload();
    });
  }

 private:
  void next_upload() {
    if (unvisited_.empty()) return update_index();
    upload_ = unvisited_.extract(unvisited_.begin()).value();
    closings_ = 0;
    visit(mode_ == Mode::count ? from_majority : from_all);
  }

  void visit(port::QuorumLevel r) {
    r_ = r;
    task_.on_failure = [this] {
      if (mode_ == Mode::urgent && r_ == from_all) return visit(from_majority);
      complete_ = false;
      next_upload();
    };
    task_.get(Purpose::sweep, key_of_entry(upload_), r_, [this](port::GetReply&& read) { on_entry(read); });
  }

  void finish() {
    left_.counted_ms = task_.gateway().wall_time().unix_ms;
    if (complete_ && mode_ != Mode::scheduled) task_.gateway().unreferenced = left_;
    task_.on_failure = nullptr;
    if (complete_) return task_.finish(Done{deleted_, std::vector(unreferenced_.begin(), unreferenced_.end())});
    if (!task_.call().method->rpc) return task_.finish(Done{deleted_});
    task_.fail({ErrorCode::unavailable, "some large values could not be checked: see 'kvcli status', and try again"});
  }

  void update_index() {
    // An upload that began since the read is in a sibling, which the context does not cover.
    if (kept_ == join_index(index_.values)) return next_index();
    task_.on_failure = [this] { next_index(); };
    task_.put(Purpose::sweep,
              {.key = index_key_, .tombstone = kept_.empty(), .value = encode(kept_), .context = index_.context},
              [this](auto&&) { next_index(); });
  }

  void on_entry(const port::GetReply& read) {
    const bool expired = older_than(upload_.begun, upload_lifetime);
    // An upload is indexed before it has an entry, so a missing entry proves nothing about a young one.
    if (read.values.empty() && expired && r_ == from_all) kept_.erase(upload_);
    auto entry = join_entries(read.values);
    if (!entry || (entry->in_use() && entry->bytes == 0 && !expired)) return next_upload();
    entry_ = *std::move(entry);
    entry_read_ = read;
    task_.get(Purpose::sweep, entry_.key, r_, [this](port::GetReply&& value) { on_value(value); });
  }

  void on_value(const port::GetReply& read) {
    if (refers_to(read, upload_)) return on_referenced(read.unanimous);
    // The only write of the manifest reached a majority, and a majority now lacks it: it was overwritten for good.
    const bool replaced = entry_.is_final() && read.unanimous && meets_commits();
    if (mode_ == Mode::urgent && replaced) {
      if (entry_.unused == Entry::aborted && entry_read_.unanimous) return delete_upload();
      // A second commit also writes the entry and then reads it, so at least one of the two sees the other.
      if (closings_++ < 2) return close();
    }
    // Otherwise a write in doubt may have left the manifest on a single replica, so all must have answered.
    if (r_ != from_all) return count();
    // Space is no reason to close an upload whose commit may be running or about to be retried.
    if (entry_.in_use() && mode_ == Mode::urgent && !older_than(upload_.begun, upload_lifetime)) return count();
    // The mark refuses new commits, and the grace period outlasts those that have not seen it.
    if (entry_.in_use() || entry_.unused == Entry::aborted) return mark(now_, [this] { count(); });
    // This clock may be ahead of the holder's, who must learn that its lease has ended before any chunk goes.
    if (entry_.restoring && !entry_.leased(now_)) return mark(now_, [this] { count(); });
    if (older_than(entry_.unused, sweep_grace)) return delete_upload();
    count();
  }

  /// Returns whether the replicas that are read overlap those of a commit.
  bool meets_commits() const { return r_ == from_all || commits_use_majority(task_); }

  void close() {
    ensure(mode_ == Mode::urgent && entry_.is_final(), "only a final entry is closed without a grace period");
    entry_.unused = Entry::aborted;
    task_.put(Purpose::sweep,
              {.key = key_of_entry(upload_), .value = encode(entry_), .context = entry_read_.context, .w = r_},
              [this](auto&&) { visit(r_); });
  }

  void on_referenced(bool unanimous) {
    const bool lands = unanimous && entry_.has_one_commit() && !std::exchange(entry_.landed, true);
    if (r_ != from_all || (entry_.in_use() && !lands)) return next_upload();
    // Clears any mark: the grace period has to start again when the key loses the value.
    mark({}, [this] { next_upload(); });
  }

  void count() {
    if (!entry_.leased(now_) && entry_.commit != Entry::no_commit) unreferenced_.insert(upload_.chance);
    if (mode_ == Mode::scheduled || entry_.leased(now_)) return next_upload();
    if (entry_.is_final()) {
      left_.replaced_bytes += entry_.bytes;
      return next_upload();
    }
    // An abort leaves the entry, and deletes the first chunk last.
    task_.get(Purpose::sweep, key_of_chunk(upload_, 0), from_majority, [this](port::GetReply&& chunk) {
      if (!chunk.values.empty()) left_.other_bytes += entry_.bytes;
      next_upload();
    });
  }

  void mark(WallTime unused, const Then<>& then) {
    ensure(r_ == from_all, "a mark changes only after all replicas of the key were read");
    entry_.unused = unused;
    entry_.restoring = false;
    write_entry(task_, upload_, entry_, entry_read_.context, then);
  }

  /// Deletes the chunks, then the entry, then the id in the index, so that the next sweep finds whatever remains.
  void delete_upload() {
    ensure(mode_ != Mode::count, "a count changes nothing");
    ensure(r_ == from_all || entry_.is_final(), "a majority decides only about a final entry");
    delete_chunks(task_, {upload_, entry_, entry_read_.values, r_}, [this] { delete_entry(); });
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
  Mode mode_;
  std::uint32_t indexes_read_ = 0;
  ring::Key index_key_;
  port::GetReply index_;
  Uploads unvisited_;
  Uploads kept_;
  UploadId upload_;
  Entry entry_;
  port::GetReply entry_read_;
  std::uint64_t deleted_ = 0;
  port::QuorumLevel r_;
  int closings_ = 0;  ///< of the current upload; the read after one may meet a replica that lacks it
  wire::UnreferencedChunks left_;
  std::set<std::uint64_t> unreferenced_;
  bool complete_ = true;
};

}  // namespace

void sweep(Task& task, op::Sweep request) { task.make<Sweep>(request).next_index(); }

}  // namespace starling::gateway::large
