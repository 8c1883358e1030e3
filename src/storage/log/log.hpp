#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "storage/engine.hpp"
#include "storage/log/background_reads.hpp"
#include "storage/log/entry.hpp"
#include "storage/log/files.hpp"
#include "storage/log/frame.hpp"
#include "storage/log/segment_cache.hpp"
#include "storage/reserve.hpp"

namespace starling::storage::log {

struct LogOptions {
  std::uint64_t segment_bytes = 16ULL << 20;  ///< a segment of this size gets no more frames
  std::uint64_t fill_bytes = 256ULL << 10;    ///< preallocated with zeros past the end
  std::uint64_t cache_bytes{};                ///< for copies of the newest segments
  std::size_t open_files_max{};               ///< of segments
  bool has_reserve{};
  std::uint64_t seed{};  ///< for segment marks; clients must not be able to guess it
};

/// A file of the log.
struct Segment {
  std::shared_ptr<File> file;  ///< null while closed; the newest segment is always open
  Head head;
  std::uint32_t end{};         ///< of the last frame
  std::uint64_t file_bytes{};  ///< a lower bound of the space that the file takes
};

/// The frame, or segment head, that the next frame chains to.
struct LastFrame {
  std::uint64_t checksum{};
  std::uint32_t offset{};
};

/// A frame boundary at which replay can begin.
struct LogStart {
  std::uint32_t segment{};
  std::uint32_t offset{};
  LastFrame last;
  std::map<std::uint32_t, std::uint32_t> ends;  ///< of the segments before that one
};

/// A sequence of frames in segment files, which are removed oldest first. After any error other than `disk_full` the
/// log must not be used.
class Log {
 public:
  using EntryVisitor = std::function<void(const Place& place, const Entry& entry)>;
  /// Replays the log as recover() does, and prepares it for appending.
  static Result<Log> open(Files& files, const LogOptions& options, const std::optional<LogStart>& start,
                          Position proven, const EntryVisitor& visit);

  /// Starts a new segment if the current one is full. Call before building a frame.
  Result<> prepare();
  /// Starts a new segment in a new file. Afterwards no file holds a frame of a segment that was removed.
  Result<> seal();
  /// Returns the position of the next frame.
  Place next() const { return {.segment = newest(), .offset = segments_.rbegin()->second.end}; }
  /// Appends a frame: space for the header, then the entries. A failure leaves the log unchanged.
  Result<> append(Bytes& frame);
  /// Takes the memory for the next frames through wait_for(), so that no read waits for the kernel to clear it.
  Result<> prepare_memory();
  /// Marks an entry of the last frame for eviction from the page cache at the next sync.
  void mark_cold(const Place& place);
  /// Returns the current end as a starting point for replay.
  LogStart end() const;
  /// Makes all appended frames durable. Fails like check_newest().
  Result<> sync();

  /// Notes that the frame just appended holds votes of Paxos: on these atomic keys, or in records (vote_copy.hpp).
  void mark_vote(BytesView frame, std::span<const Token> keys);
  const LastWrite& last_write() const { return last_write_; }
  /// Fails if the next start would not find the newest segment.
  Result<> check_newest();
  /// Checks the newest segment, and the next few of the others in turn.
  Result<> check_files();

  void wait_by(const Engine::WaitForDisk& wait) { wait_by_ = wait; }
  /// Runs a slow file-system call while another thread may read entries. The call must not change any state that
  /// reads use.
  Result<> wait_for(const std::function<Result<>()>& call) { return wait_by_ ? wait_by_(call) : call(); }

  BackgroundReads& background() { return background_; }
  /// See Engine::defer_reads().
  void defer_reads(AwaitedReads* awaited) { awaited_ = background_.enabled() ? awaited : nullptr; }
  bool defers_reads() const { return awaited_ != nullptr; }

  /// Returns the bytes in the cache, valid until the log changes, or an empty view.
  BytesView cached(const Place& place) const { return cache_.find(place); }
  /// Reads an entry, or a part of one.
  Result<> read(const Place& place, Bytes& to, Reader reader = Reader::request);
  /// Defers the reads of all these places that are not in memory. Returns whether there are any.
  bool read_ahead(std::span<const Place> places, Reader reader);
  /// Prefetches entries that are about to be read, and `from_disk` also those that the cache lacks.
  void fetch(std::span<const Place> places, bool from_disk);
  /// The entries of a frame, and the offset of the next one.
  struct FrameAt {
    BytesView entries;
    std::uint32_t next{};
  };
  /// Reads and verifies a frame. The result points into `bytes`.
  Result<FrameAt> read_frame(std::uint32_t segment, std::uint32_t offset, Bytes& bytes);
  /// Reads every frame from the files and verifies its checksum.
  Result<> check();

  std::uint32_t end_of(std::uint32_t segment) const { return segments_.at(segment).end; }

  std::uint32_t oldest() const { return segments_.begin()->first; }
  std::uint32_t newest() const { return segments_.rbegin()->first; }
  /// Removes every segment before this one. `storage_failed` if this one is missing.
  Result<> remove_before(std::uint32_t segment);
  std::uint64_t bytes() const { return bytes_; }
  /// Returns the bytes replayed at the start, rounded to segments, plus those appended since.
  std::uint64_t written() const { return written_; }

  std::uint64_t segment_bytes() const { return options_.segment_bytes; }
  void set_cache_bytes(std::uint64_t bytes) { cache_.resize(bytes); }
  DiskSpace disk_space() const { return files_->space(); }
  /// Returns the space that the log's files already hold for future frames.
  std::uint64_t recycled_bytes() const;
  Reserve& reserve() { return reserve_; }
  /// Removes the recycled files. Returns false if there are none.
  Result<bool> remove_free();
  /// Sets whether writes on a full disk may take space from the reserve.
  void use_reserve(bool may) { uses_reserve_ = may; }

 private:
  Log(Files& files, const LogOptions& options);

  Result<> create(std::uint32_t segment);
  Result<std::unique_ptr<File>> create_file(Head& head);
  Result<bool> keep_free(std::uint32_t segment, std::uint64_t file_bytes);
  Result<> write(Segment& segment, std::uint64_t at, BytesView bytes);
  Result<> erase_if_whole(Segment& segment, BytesView frame);
  void fill_ahead(Segment& segment, std::uint64_t end);
  Result<> write_evidence(Segment& segment);
  Result<> rewrite_tail();
  Result<> check_file(const Segment& segment) const;
  void limit_open_files();
  Result<File*> open_file(Segment& segment);
  /// Returns whether background reads may keep the open files open.
  bool may_lend_files() const { return open_files_ < options_.open_files_max; }
  Result<> open_reserve();
  /// Refuses a frame that would use up the reserve and still not fit.
  Result<> check_reserve(std::uint64_t frame_bytes);
  /// Calls `act` until it finds disk space, releasing recycled files and then, if allowed, the reserve.
  template <class Act>
  Result<> retry_with_space(std::uint64_t bytes, const Act& act);

  Files* files_;
  LogOptions options_;
  SegmentCache cache_;
  BackgroundReads background_;
  AwaitedReads* awaited_{};
  Engine::WaitForDisk wait_by_;
  std::map<std::uint32_t, Segment> segments_;
  LastFrame last_;
  Position vote_end_;
  Bytes evidence_;  ///< for the next sync: the space for a proof, and the note of an unsynced vote
  LastWrite last_write_;
  std::uint32_t proven_{};  ///< durable bytes of the newest segment
  std::uint64_t bytes_{};   ///< of all segments
  std::uint64_t written_{};
  std::uint64_t small_frames_{};  ///< that were written since the last large one
  std::vector<Place> cold_;       ///< in the newest segment, since the last sync
  Result<> sound_;                ///< the first failure of a sync or of a check of the files
  std::uint32_t last_checked_{};  ///< segment
  std::size_t open_files_{};
  std::uint64_t found_in_a_row_{};  ///< prefetches since the last page-cache miss
  std::vector<std::string> free_;   ///< names of files for the next segments
  Reserve reserve_;
  bool uses_reserve_{};
};

}  // namespace starling::storage::log
