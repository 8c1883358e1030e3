#include "storage/log/log.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "base/ensure.hpp"
#include "base/random.hpp"
#include "storage/log/file_names.hpp"
#include "storage/log/recovery.hpp"
#include "storage/log/vote_copy.hpp"

namespace starling::storage::log {

namespace {

/// Rounds up to the unit in which disks lose data.
std::uint64_t next_block(std::uint64_t offset) {
  constexpr std::uint64_t disk_block = 4096;
  return (offset + disk_block - 1) / disk_block * disk_block;
}

}  // namespace

Log::Log(Files& files, const LogOptions& options)
    : files_(&files),
      options_(options),
      cache_({.cache_bytes = options.cache_bytes,
              .segment_bytes = options.segment_bytes,
              .copy_bytes = options.segment_bytes + options.fill_bytes}) {}

Result<Log> Log::open(Files& files, const LogOptions& options, const std::optional<LogStart>& start, Position proven,
                      const EntryVisitor& visit) {
  Log log(files, options);
  if (auto opened = log.open_reserve(); !opened) return std::unexpected(std::move(opened.error()));
  auto found = recover(files, start, proven, visit);
  if (!found) return std::unexpected(std::move(found.error()));
  log.segments_ = std::move(found->segments);
  log.last_ = found->last;
  log.proven_ = found->proven;
  log.last_write_ = std::move(found->last_write);
  for (const auto& [number, segment] : log.segments_) {
    log.bytes_ += segment.end;
    if (!start || number > start->segment) log.written_ += segment.end;
  }
  const auto names = files.names();
  if (!names) return std::unexpected(names.error());
  for (const std::string& name : *names)
    if (number_in(name, free_prefix)) log.free_.push_back(name);
  log.use_reserve(true);
  auto ready = log.segments_.empty() ? log.create(1) : log.rewrite_tail();
  log.use_reserve(false);
  if (!ready) return std::unexpected(std::move(ready.error()));
  return log;
}

/// Rewrites the unproven tail. After a failed sync in an earlier process, the page cache may hold bytes that never
/// reached the disk and are not marked dirty.
Result<> Log::rewrite_tail() {
  Segment& segment = segments_.rbegin()->second;
  if (auto file = open_file(segment); !file) return std::unexpected(std::move(file.error()));
  Bytes bytes(std::min<std::uint64_t>(segment.end, segment.file_bytes) - proven_, '\0');
  auto done = segment.file->read(proven_, bytes);
  if (done) done = retry_with_space(bytes.size(), [&] { return segment.file->write(proven_, bytes); });
  if (done) done = sync();
  if (done) done = files_->sync_names();
  return done;
}

// --- Writing ----------------------------------------------------------------------------------

Result<> Log::prepare() {
  const std::uint32_t end = next().offset;
  if (end < options_.segment_bytes) return {};
  // Without an inode for a new segment, deletes and compaction extend the current one.
  if (uses_reserve_ && end < 3 * options_.segment_bytes && free_.empty() && disk_space().out_of_inodes) return {};
  if (auto synced = sync(); !synced) return synced;
  return create(newest() + 1);
}

Result<> Log::seal() {
  auto done = sync();
  if (done) done = remove_free().transform([](bool) {});
  if (done) done = create(newest() + 1);
  // A segment that was not filled may be in a recycled file. Only the newest one needs its nominal size.
  for (auto& [number, segment] : segments_) {
    if (!done || number == newest() || segment.end >= segment.head.size_min) continue;
    const auto file = open_file(segment);
    const auto size = file ? (*file)->size() : std::unexpected(file.error());
    if (!size) return std::unexpected(size.error());
    if (*size <= segment.end) continue;
    segment.file_bytes = std::min<std::uint64_t>(segment.file_bytes, segment.end);
    done = (*file)->truncate(segment.end);
    if (done) done = (*file)->sync();
  }
  return done;
}

Result<> Log::create(std::uint32_t number) {
  // Recovery accepts a torn end only in the newest segment, and reads no further back than a hole in the numbers.
  ensure(segments_.empty() || proven_ == next().offset, "a segment is durable before the next one exists");
  ensure(segments_.empty() || number == newest() + 1, "segments are numbered without holes");
  Random random(options_.seed ^ last_.checksum ^ number);
  Segment segment{.file = {},
                  .head = {.segment = number, .mark = make_mark(random.next(), number), .previous = last_.checksum},
                  .end = head_bytes};
  limit_open_files();
  auto created = retry_with_space(head_bytes, [&]() -> Result<> {
    segment.file_bytes = free_.empty() ? head_bytes : options_.segment_bytes;
    auto file = create_file(segment.head);
    if (!file) return std::unexpected(std::move(file.error()));
    segment.file = *std::move(file);
    return {};
  });
  if (!created) return created;
  cache_.on_created(number, encode_head(segment.head));
  ++open_files_;
  last_ = {.checksum = segment.head.checksum};
  proven_ = segment.end;
  bytes_ += segment.end;
  segments_.emplace(number, std::move(segment));
  return {};
}

/// Creates a segment file and makes its head durable before any frame is written. The file has its nominal size from
/// the start, as a hole, so that a truncation cannot pass for a torn write.
///
/// A recycled file is already allocated, which makes syncs cheaper. It gets the new head only once a power failure
/// cannot bring back its old name, and the new name only after the head.
Result<std::unique_ptr<File>> Log::create_file(Head& head) {
  const std::string name = name_of(segment_prefix, head.segment);
  const bool is_new = free_.empty();
  const auto sync_names = [this] { return files_->sync_names(); };
  auto done = is_new ? Result<>{} : wait_for(sync_names);
  auto file = done ? files_->open(is_new ? name : free_.back()) : std::unexpected(done.error());
  if (!file) return file;
  const auto sync_file = [&] { return (*file)->sync(); };
  done = wait_for([&] { return (*file)->truncate(options_.segment_bytes); });
  head.size_min = done ? options_.segment_bytes : 0;
  if (is_new && !done && done.error().code == ErrorCode::disk_full) done = {};  // a file system without holes
  if (done && is_new) done = wait_for(sync_file);
  if (done) done = (*file)->write(0, encode_head(head));
  if (done) done = wait_for(sync_file);
  if (done && !is_new) done = files_->rename(free_.back(), name);
  if (done && !is_new) free_.pop_back();
  if (done) done = wait_for(sync_names);
  if (!done) return std::unexpected(std::move(done.error()));
  return file;
}

Result<> Log::append(Bytes& frame) {
  Segment& segment = segments_.rbegin()->second;
  const std::size_t size = frame.size();
  if (auto fits = check_reserve(size); !fits) return fits;
  // The frame claims only the bytes that a sync has confirmed. Recovery takes a bad frame among those for damage.
  const std::uint64_t checksum = seal_frame(frame, segment.head.mark, {.previous = last_.checksum, .proven = proven_});
  const std::uint64_t end = segment.end + frame.size();
  ensure(end <= std::numeric_limits<std::uint32_t>::max(), "a segment is smaller than 4 GiB");
  fill_ahead(segment, end);
  const auto done = retry_with_space(frame.size(), [&] { return write(segment, segment.end, frame); });
  if (done) cache_.on_appended(newest(), segment.end, frame);
  frame.resize(size);
  if (!done && done.error().code == ErrorCode::disk_full)
    if (auto erased = erase_if_whole(segment, frame); !erased) return erased;
  if (!done) return done;
  // The end moves only after a complete write, so the next frame overwrites the remains of a failed one.
  bytes_ += end - segment.end;
  written_ += end - segment.end;
  last_ = {.checksum = checksum, .offset = segment.end};
  segment.end = static_cast<std::uint32_t>(end);
  segment.file_bytes = std::max(segment.file_bytes, end);
  return {};
}

/// A refused frame may lack only its padding, or zeros that the file has anyway. Recovery would then replay it.
Result<> Log::erase_if_whole(Segment& segment, BytesView frame) {
  const auto file_bytes = segment.file->size();
  if (file_bytes && *file_bytes < segment.end + frame.size()) return {};
  Bytes stored(frame.size(), '\0');
  auto done = file_bytes ? segment.file->read(segment.end, stored) : std::unexpected(file_bytes.error());
  if (done && stored != frame) return {};
  if (done) done = write(segment, segment.end, Bytes(frame_header_bytes, '\0'));
  if (done) done = wait_for([&] { return segment.file->sync(); });
  return done ? done : sound_ = fail(ErrorCode::storage_failed, done.error().message);
}

Result<> Log::prepare_memory() {
  char* const page = cache_.next_huge_page(newest());
  if (page == nullptr) return {};
  return wait_for([page] {
    populate(page);
    return Result<>{};
  });
}

Result<> Log::write(Segment& segment, std::uint64_t at, BytesView bytes) {
  const auto call = [&] { return segment.file->write(at, bytes); };
  return bytes.size() < large_bytes ? call() : wait_for(call);
}

/// Preallocates with zeros, because syncing a file that has grown takes nearly twice as long. Among large frames, where
/// zeros would double the bytes written, it preallocates only enough for the small ones. A slow disk gets no more zeros
/// than it writes quickly, and none unless they serve several frames.
void Log::fill_ahead(Segment& segment, std::uint64_t end) {
  constexpr std::uint64_t small_run = 64;  // frames
  const bool is_large = end - segment.end >= std::min(options_.fill_bytes, large_bytes);
  const bool follows_large = small_frames_ == 0;
  small_frames_ = is_large ? 0 : small_frames_ + 1;
  if ((is_large && follows_large) || end <= segment.file_bytes || end >= options_.segment_bytes) return;
  const std::uint64_t ahead = small_frames_ < small_run ? options_.fill_bytes / 16 : options_.fill_bytes;
  const std::uint64_t quick = std::max(segment.file->quick_bytes(), options_.fill_bytes / 16);
  if (quick < std::min(options_.fill_bytes, 4 * (end - segment.end))) return;
  const std::uint64_t wanted = std::min(end + std::min(ahead, quick), options_.segment_bytes);
  if (write(segment, end, Bytes(wanted - end, '\0'))) segment.file_bytes = wanted;
}

void Log::mark_cold(const Place& place) {
  if (!cold_.empty() && cold_.back().offset + cold_.back().size == place.offset)
    cold_.back().size += place.size;
  else
    cold_.push_back(place);
}

Result<> Log::sync() {
  Segment& segment = segments_.rbegin()->second;
  // A failed sync is final. The kernel may have dropped the dirty pages, and a second sync would succeed without them.
  if (!sound_) return sound_;
  if (proven_ == segment.end) return check_newest();
  if (sound_ = write_evidence(segment); !sound_) return sound_;
  auto synced = wait_for([&] {
    auto done = segment.file->sync();
    // A sync also succeeds on a deleted file, which the next start would not find.
    if (done) done = check_file(segment);
    if (done)
      for (const Place& place : cold_) segment.file->evict(place.offset, place.size);
    return done;
  });
  cold_.clear();
  sound_ = synced;
  if (synced) proven_ = segment.end;
  return synced;
}

void Log::mark_vote(BytesView frame, std::span<const Token> keys) {
  vote_end_ = next().begin();
  evidence_.assign(frame_unit, '\0');
  append_vote_note(evidence_, segments_.rbegin()->second.head.mark, last_.offset, keys, frame);
}

/// Keeps the loss of one block from removing a vote, and passing for a torn write. A vote that is not durable yet gets
/// its note. For an earlier one an empty frame proves how much of the log is durable, until a real frame in a later
/// block does. A full disk may have no space for either.
Result<> Log::write_evidence(Segment& segment) {
  const bool is_at_risk = vote_end_.segment == newest() && last_.offset < next_block(vote_end_.offset);
  if (evidence_.empty() && !is_at_risk) return {};
  Bytes proof(frame_header_bytes, '\0');
  // The inverted checksum keeps the proof out of the chain, so replay never takes it for a commit.
  seal_frame(proof, segment.head.mark, {.previous = ~last_.checksum, .proven = proven_});
  evidence_.replace(0, proof.size(), proof);
  auto written = write(segment, next_block(segment.end), evidence_);
  evidence_.clear();
  return written || written.error().code != ErrorCode::disk_full ? written : Result<>{};
}

Result<> Log::check_file(const Segment& segment) const {
  // A crash may have cut off the padding of the last frame.
  const std::uint64_t bytes = segment.file_bytes - std::min<std::uint64_t>(segment.file_bytes, frame_unit);
  return files_->check(name_of(segment_prefix, segment.head.segment), segment.file.get(), bytes);
}

Result<> Log::check_newest() {
  if (sound_) sound_ = check_file(segments_.rbegin()->second);
  return sound_;
}

Result<> Log::check_files() {
  constexpr std::size_t segments_at_once = 256;
  auto checked = check_newest();
  for (std::size_t left = std::min(segments_.size(), segments_at_once); checked && left > 0; --left) {
    const auto next = segments_.upper_bound(last_checked_);
    const auto& [number, segment] = next == segments_.end() ? *segments_.begin() : *next;
    last_checked_ = number;
    checked = check_file(segment);
  }
  return sound_ = checked;
}

LogStart Log::end() const {
  LogStart end{.segment = newest(), .offset = segments_.rbegin()->second.end, .last = last_, .ends = {}};
  for (const auto& [number, segment] : segments_)
    if (number != end.segment) end.ends.emplace(number, segment.end);
  return end;
}

Result<> Log::open_reserve() {
  if (!options_.has_reserve) return {};
  auto file = files_->open(reserve_file_name);
  auto opened = file ? Reserve::open(*std::move(file)) : std::unexpected(file.error());
  if (!opened) return std::unexpected(std::move(opened.error()));
  reserve_ = *std::move(opened);
  return {};
}

Result<> Log::check_reserve(std::uint64_t frame_bytes) {
  if (!uses_reserve_ || !options_.has_reserve || frame_bytes <= reserve_.held()) return {};
  const Segment& segment = segments_.rbegin()->second;
  const auto file_bytes = segment.file->size();  // a failed write may have left space at the end
  if (!file_bytes) return std::unexpected(file_bytes.error());
  const std::uint64_t elsewhere = reserve_.held() + free_.size() * options_.segment_bytes + disk_space().free_bytes;
  if (segment.end + frame_bytes <= *file_bytes + elsewhere) return {};
  return fail(ErrorCode::disk_full, "the disk is full");
}

template <class Act>
Result<> Log::retry_with_space(std::uint64_t bytes, const Act& act) {
  for (;;) {
    auto done = act();
    if (done || done.error().code != ErrorCode::disk_full) return done;
    const auto removed = remove_free();
    if (!removed) return std::unexpected(removed.error());
    if (*removed) continue;
    const std::uint64_t held = reserve_.held();
    if (!uses_reserve_ || held == 0) return done;
    if (!reserve_.hold(held - std::min(held, bytes + options_.fill_bytes))) return done;
  }
}

// --- Removing ---------------------------------------------------------------------------------

/// Goes by the directory listing, since a power failure may have brought back segments that were removed earlier.
Result<> Log::remove_before(std::uint32_t number) {
  if (number < oldest())
    return fail(ErrorCode::storage_failed, fmt::format("{} is missing", name_of(segment_prefix, number)));
  ensure(number <= newest(), "the newest segment stays");
  ensure(proven_ == next().offset, "the copies of a segment's live entries are durable before it is removed");
  std::map<std::uint32_t, std::uint64_t> sizes;
  while (oldest() < number) {
    sizes.emplace(oldest(), segments_.begin()->second.file_bytes);
    bytes_ -= segments_.begin()->second.end;
    cache_.forget(oldest());
    open_files_ -= segments_.begin()->second.file ? 1 : 0;
    segments_.erase(segments_.begin());
  }
  const auto names = files_->names();
  if (!names) return std::unexpected(names.error());
  for (const std::string& name : *names) {
    const auto segment = number_in(name, segment_prefix);
    if (!segment || *segment >= number) continue;
    const auto kept = keep_free(*segment, sizes[*segment]);
    if (!kept) return std::unexpected(kept.error());
    if (*kept) continue;
    if (auto removed = wait_for([&] { return files_->remove(name); }); !removed) return removed;
  }
  return {};
}

/// Recycles the file if it has the usual size and more are needed. Returns false if it should be removed.
Result<bool> Log::keep_free(std::uint32_t segment, std::uint64_t file_bytes) {
  constexpr std::size_t enough = 2;
  if (free_.size() >= enough || file_bytes < options_.segment_bytes || file_bytes >= 2 * options_.segment_bytes)
    return false;
  const std::string name = name_of(free_prefix, segment);
  if (auto renamed = files_->rename(name_of(segment_prefix, segment), name); !renamed)
    return renamed.error().code == ErrorCode::disk_full ? Result<bool>(false) : std::unexpected(renamed.error());
  free_.push_back(name);
  return true;
}

std::uint64_t Log::recycled_bytes() const {
  if (segments_.empty()) return 0;
  const Segment& last = segments_.rbegin()->second;
  return free_.size() * options_.segment_bytes + last.file_bytes - std::min<std::uint64_t>(last.file_bytes, last.end);
}

Result<bool> Log::remove_free() {
  if (free_.empty()) return false;
  for (; !free_.empty(); free_.pop_back())
    if (auto removed = files_->remove(free_.back()); !removed) return std::unexpected(std::move(removed.error()));
  return true;
}

}  // namespace starling::storage::log
