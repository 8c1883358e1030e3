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
#include "storage/log/entry.hpp"
#include "storage/log/files.hpp"
#include "storage/log/frame.hpp"
#include "storage/log/segment_cache.hpp"
#include "storage/reserve.hpp"

namespace starling::storage::log {

struct LogOptions {
  std::uint64_t segment_bytes = 16ULL << 20;  ///< a segment that has reached them gets no more frames
  std::uint64_t fill_bytes = 256ULL << 10;    ///< so far ahead of its end it is filled with zeros
  std::uint64_t cache_bytes{};                ///< of memory, for segments that are read: the newest ones
  std::size_t open_files_max{};               ///< of segments
  bool has_reserve{};
  std::uint64_t seed{};  ///< what no client can guess
};

/// A file of the log.
struct Segment {
  std::shared_ptr<File> file;  ///< while it is open: that of the newest one always is
  Head head;
  std::uint32_t end{};         ///< of the last frame
  std::uint64_t file_bytes{};  ///< that are there at least
};

/// The frame that the next one names; at the beginning of a segment its head.
struct LastFrame {
  std::uint64_t checksum{};
  std::uint32_t offset{};
};

/// A place between two frames, and what has to be known of all before it.
struct LogStart {
  std::uint32_t segment{};
  std::uint32_t offset{};
  LastFrame last;
  std::map<std::uint32_t, std::uint32_t> ends;  ///< of the segments before that one
};

/// A sequence of frames in segments, the oldest of which can go. One that has failed may not be used any more, but
/// after `disk_full`.
class Log {
 public:
  using EntryVisitor = std::function<void(const Place& place, const Entry& entry)>;
  /// Replays the log as recover() does, and prepares it for appending.
  static Result<Log> open(Files& files, const LogOptions& options, const std::optional<LogStart>& start, Position proven,
                          const EntryVisitor& visit);

  /// Before a frame is begun: there is a segment that takes it.
  Result<> prepare();
  /// Where the next frame is going to be.
  Place next() const { return {.segment = newest(), .offset = segments_.rbegin()->second.end}; }
  /// `frame` has room for a header, and then its entries. After a failure the log is as it was.
  Result<> append(Bytes& frame);
  /// Takes the memory for the next frames through wait_for(), so that no read waits for the kernel to clear it.
  Result<> prepare_memory();
  /// This entry of the last frame is seldom read: it leaves the system's memory with the next sync.
  void mark_cold(const Place& place);
  /// Behind all that was appended.
  LogStart end() const;
  /// All that was appended is on the disk.
  Result<> sync();

  void wait_by(const Engine::WaitForDisk& wait) { wait_by_ = wait; }
  /// Makes a slow call of the file system, while another thread may read entries. It must change nothing that reads
  /// look at.
  Result<> wait_for(const std::function<Result<>()>& call) { return wait_by_ ? wait_by_(call) : call(); }

  /// The bytes of an entry.
  Result<> read(const Place& place, Bytes& to);
  /// The same for one that is seldom read, through wait_for(). Other reads may use `to` meanwhile.
  Result<> read_cold(const Place& place, Bytes& to);
  /// These are going to be read, soon and in this order: memory and disk look for all of them at once.
  void fetch(std::span<const Place> places);
  /// The frame at this place, which is before the end of the segment: its entries, and where the next one is.
  struct FrameAt {
    Bytes entries;
    std::uint32_t next{};
  };
  Result<FrameAt> read_frame(std::uint32_t segment, std::uint32_t offset);
  /// Reads everything from the files.
  Result<> check();

  std::uint32_t end_of(std::uint32_t segment) const { return segments_.at(segment).end; }

  std::uint32_t oldest() const { return segments_.begin()->first; }
  std::uint32_t newest() const { return segments_.rbegin()->first; }
  /// Removes every segment before this one. `storage_failed` if this one is missing.
  Result<> remove_before(std::uint32_t segment);
  std::uint64_t bytes() const { return bytes_; }
  /// That a start now would read at most, were nothing more saved than when this log was opened.
  std::uint64_t written() const { return written_; }

  std::uint64_t segment_bytes() const { return options_.segment_bytes; }
  void set_cache_bytes(std::uint64_t bytes) { cache_.resize(bytes); }
  DiskSpace disk_space() const { return files_->space(); }
  /// Returns the space that the log's files already hold for future frames.
  std::uint64_t recycled_bytes() const;
  Reserve& reserve() { return reserve_; }
  /// Removes files that are kept for the next segments. False if there are none.
  Result<bool> remove_free();
  /// From now on what finds no room on the disk takes it from the spare room, or does not.
  void use_reserve(bool may) { uses_reserve_ = may; }

 private:
  Log(Files& files, const LogOptions& options);

  Result<> create(std::uint32_t segment);
  Result<std::unique_ptr<File>> create_file(const Head& head, BytesView bytes);
  Result<bool> keep_free(std::uint32_t segment, std::uint64_t file_bytes);
  Result<> write(Segment& segment, std::uint64_t at, BytesView bytes);
  void fill_ahead(Segment& segment, std::uint64_t end);
  Result<> secure_end();
  void make_room_for_file();
  Result<File*> open_file(Segment& segment);
  Result<> read_file(const Place& place, Bytes& to);
  Result<> load_into_cache(Place piece);
  Result<> open_reserve();
  /// Calls `act` until it finds disk space, releasing recycled files and then, if allowed, the reserve.
  template <class Act>
  Result<> retry_with_space(std::uint64_t bytes, const Act& act);

  Files* files_;
  LogOptions options_;
  SegmentCache cache_;
  Engine::WaitForDisk wait_by_;
  std::map<std::uint32_t, Segment> segments_;
  LastFrame last_;
  std::uint32_t proven_{};  ///< so much of the newest segment is on the disk, and all of the others
  std::uint64_t bytes_{};   ///< of all segments
  std::uint64_t written_{};
  std::uint64_t small_frames_{};  ///< that were written since the last large one
  std::vector<Place> cold_;       ///< in the newest segment, since the last sync
  bool is_broken_{};              ///< a sync has failed
  std::size_t open_files_{};
  std::uint64_t found_in_a_row_{};  ///< entries that were fetched since one had to come from the disk
  std::vector<std::string> free_;   ///< names of files for the next segments
  Reserve reserve_;
  bool uses_reserve_{};
};

}  // namespace starling::storage::log
