#include "storage/log/recovery.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/ensure.hpp"
#include "storage/log/file_names.hpp"
#include "storage/log/vote_copy.hpp"

namespace starling::storage::log {

namespace {

Result<Head> read_head(File& file, std::uint32_t number) {
  Bytes bytes(head_bytes, '\0');
  if (auto got = file.read(0, bytes); !got) return std::unexpected(std::move(got.error()));
  const auto head = decode_head(bytes);
  if (head && head->segment == number) return *head;
  return fail(ErrorCode::storage_failed, fmt::format("{} is damaged at its head", name_of(segment_prefix, number)));
}

class Replay {
 public:
  Replay(Files& files, const std::optional<LogStart>& start, const Log::EntryVisitor& visit)
      : files_(files), start_(start), visit_(visit) {}

  Result<Recovered> run() {
    const auto numbers = contiguous_segments(files_);
    if (!numbers) return std::unexpected(numbers.error());
    for (const std::uint32_t number : *numbers) {
      const bool is_known = start_ && number < start_->segment;
      auto done = is_known ? open_known(number) : read_segment(number, number == numbers->back());
      if (!done) return std::unexpected(std::move(done.error()));
    }
    return std::move(found_);
  }

 private:
  /// Checks the head and size of a segment that the saved index covers. Skips one that was compacted before.
  Result<> open_known(std::uint32_t number) {
    const auto end = start_->ends.find(number);
    if (end == start_->ends.end()) return {};
    auto file = files_.open(name_of(segment_prefix, number));
    if (!file) return std::unexpected(std::move(file.error()));
    const auto head = read_head(**file, number);
    if (!head) return std::unexpected(head.error());
    const auto size = (*file)->size();
    if (!size) return std::unexpected(size.error());
    if (*size + frame_unit <= end->second) return damaged(number, static_cast<std::uint32_t>(*size));
    found_.segments[number] = {.file = {}, .head = *head, .end = end->second, .file_bytes = end->second};
    return {};
  }

  Result<> read_segment(std::uint32_t number, bool is_newest) {
    auto file = files_.open(name_of(segment_prefix, number));
    if (!file) return std::unexpected(std::move(file.error()));
    auto bytes = read_all(**file);
    if (!bytes) return std::unexpected(bytes.error());
    const auto head = decode_head(*bytes);
    const bool is_start = start_ && number == start_->segment;
    if (!head || head->segment != number) {
      // No frame is written before the head is on the disk.
      const bool has_frames = bytes->find_first_not_of('\0', head_bytes) != Bytes::npos;
      return is_newest && !is_start && !has_frames ? Result<>{} : damaged(number, 0);
    }
    // A segment was synced before its successor was created, so a mismatch cannot be a torn write.
    if (!is_start && !found_.segments.empty() && head->previous != found_.last.checksum)
      return damaged(number - 1, found_.segments.rbegin()->second.end);
    Segment& segment = found_.segments[number];
    segment = {.file = {}, .head = *head, .end = head_bytes, .file_bytes = bytes->size()};
    found_.last = {.checksum = head->checksum};
    found_.proven = 0;
    if (is_start) {
      segment.end = start_->offset;
      found_.last = start_->last;
      found_.proven = start_->offset;
    }
    read_frames(segment, *bytes);
    if (is_newest)
      if (auto restored = restore_vote(segment, **file, *bytes); !restored) return restored;
    if (is_newest && bytes->size() < head->size_min) return damaged(number, static_cast<std::uint32_t>(bytes->size()));
    if (head->size_min != 0) {  // the zeros at the end may be a hole
      const std::uint64_t written = std::max<std::uint64_t>(segment.end, bytes->find_last_not_of('\0') + 1);
      segment.file_bytes = std::min(segment.file_bytes, written);
    }
    return is_newest ? check_end(segment, *bytes) : Result<>{};
  }

  void read_frames(Segment& segment, BytesView bytes) {
    while (segment.end < bytes.size()) {
      const auto frame = open_frame(bytes.substr(segment.end), segment.head.mark);
      // A transaction is one frame, and replay ends at the first bad one. The result is a prefix of the commits.
      if (!frame || frame->previous != found_.last.checksum) return;
      visit_entries(segment.head.segment, bytes, frame->entries, visit_);
      found_.last = {.checksum = frame->checksum, .offset = segment.end};
      found_.proven = std::max(found_.proven, frame->proven);
      segment.end += frame->bytes;
    }
  }

  /// Looks for the note of a frame that is missing at the end. Replays the frame's copy, or reports its keys.
  Result<> restore_vote(Segment& segment, File& file, Bytes& bytes) {
    for (std::size_t at = segment.end; at < bytes.size(); at += frame_unit) {
      if (mark_in(BytesView(bytes).substr(at)) != ~segment.head.mark) continue;
      const auto note = open_vote_note(BytesView(bytes).substr(at), segment.head.mark);
      if (!note || note->offset < segment.end) continue;
      const auto copy = open_frame(note->copy, segment.head.mark);
      if (copy && note->offset == segment.end && copy->previous == found_.last.checksum) {
        Bytes frame(note->copy.substr(0, frame_size(note->copy)));
        frame.resize(copy->bytes);
        auto written = file.write(segment.end, frame);
        if (!written && written.error().code != ErrorCode::disk_full) return written;
        if (written) {
          bytes.replace(segment.end, frame.size(), frame);
          read_frames(segment, bytes);
          found_.last_write.restored = true;
          continue;
        }
      }
      found_.last_write.uncertain.insert(found_.last_write.uncertain.end(), note->keys.begin(), note->keys.end());
    }
    return {};
  }

  /// Tells damage from a torn end: a later frame proves that the bad one had been durable.
  static Result<> check_end(const Segment& segment, BytesView bytes) {
    for (std::size_t at = segment.end; at < bytes.size(); at += frame_unit) {
      const auto later = open_frame(bytes.substr(at), segment.head.mark);
      if (later && later->proven > segment.end) return damaged(segment.head.segment, segment.end);
    }
    return {};
  }

  static std::unexpected<Error> damaged(std::uint32_t segment, std::uint32_t at) {
    return fail(ErrorCode::storage_failed,
                fmt::format("{} is damaged at byte {}", name_of(segment_prefix, segment), at));
  }

  Files& files_;
  const std::optional<LogStart>& start_;
  const Log::EntryVisitor& visit_;
  Recovered found_;
};

}  // namespace

Result<std::vector<std::uint32_t>> contiguous_segments(Files& files) {
  auto numbers = file_numbers(files, segment_prefix);
  if (!numbers || numbers->empty()) return numbers;
  std::size_t first = numbers->size() - 1;
  while (first > 0 && (*numbers)[first - 1] + 1 == (*numbers)[first]) --first;
  numbers->erase(numbers->begin(), numbers->begin() + static_cast<std::ptrdiff_t>(first));
  return numbers;
}

Result<Recovered> recover(Files& files, const std::optional<LogStart>& start, Position proven,
                          const Log::EntryVisitor& visit) {
  auto found = Replay(files, start, visit).run();
  if (!found) return found;
  const auto newest = found->segments.rbegin();
  const Position end = found->segments.empty() ? Position{} : Position{newest->first, newest->second.end};
  // A log that has lost whole frames at its end looks intact. Only the manifest or a saved index can expose it.
  if (end >= proven) return found;
  return fail(ErrorCode::storage_failed, fmt::format("the end of the log is missing: it had reached byte {} of {}",
                                                     proven.offset, name_of(segment_prefix, proven.segment)));
}

bool has_reached(Files& files, const LogStart& start) {
  const std::string name = name_of(segment_prefix, start.segment);
  if (!has_file(files, name).value_or(false)) return false;
  const auto file = files.open(name);
  Bytes bytes(start.offset - start.last.offset, '\0');
  return file && (*file)->read(start.last.offset, bytes) && checksum_in(bytes) == start.last.checksum;
}

void visit_entries(std::uint32_t segment, BytesView bytes, BytesView entries, const Log::EntryVisitor& visit) {
  while (!entries.empty()) {
    const auto offset = static_cast<std::uint32_t>(entries.data() - bytes.data());
    const std::size_t left = entries.size();
    const auto entry = take_entry(entries);
    ensure(entry.has_value(), "what a whole frame holds is whole");
    visit({segment, offset, static_cast<std::uint32_t>(left - entries.size())}, *entry);
  }
}

}  // namespace starling::storage::log
