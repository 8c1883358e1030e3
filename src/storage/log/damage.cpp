#include "storage/log/damage.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <optional>
#include <utility>

#include "base/byte_stream.hpp"
#include "storage/log/file_names.hpp"
#include "storage/log/recovery.hpp"

namespace starling::storage::log {

namespace {

struct SegmentScan {
  std::optional<Head> head;
  std::uint32_t end{};  ///< of the last intact frame
  std::uint64_t last_checksum{};
  std::vector<Gap> gaps;  ///< before `end`
  bool has_bad_blocks{};
  bool is_truncated{};
  bool is_blank{};  ///< only zeros follow the head
};

/// Fills `bytes` from the file, with zeros for unreadable blocks. Returns false if there were any.
bool read_around_errors(File& file, Bytes& bytes) {
  constexpr std::size_t block_bytes = 4096;
  if (file.read(0, bytes)) return true;
  bool complete = true;
  for (std::size_t at = 0; at < bytes.size(); at += block_bytes) {
    const auto block = std::span(bytes).subspan(at, std::min(block_bytes, bytes.size() - at));
    if (file.read(at, block)) continue;
    std::ranges::fill(block, '\0');
    complete = false;
  }
  return complete;
}

Result<SegmentScan> scan_segment(Files& files, std::uint32_t number, const Log::EntryVisitor& visit) {
  const auto file = files.open(name_of(segment_prefix, number));
  const auto size = file ? (*file)->size() : std::unexpected(file.error());
  if (!size) return std::unexpected(size.error());
  Bytes bytes(*size, '\0');
  SegmentScan scan;
  scan.has_bad_blocks = !read_around_errors(**file, bytes);
  scan.is_blank = bytes.find_first_not_of('\0', head_bytes) == Bytes::npos;
  std::uint64_t mark = 0;
  if (const auto head = decode_head(bytes); head && head->segment == number) {
    scan.head = head;
    scan.is_truncated = bytes.size() < head->size_min;
    scan.end = head_bytes;
    scan.last_checksum = head->checksum;
    mark = head->mark;
  }
  for (std::uint32_t at = head_bytes; at < bytes.size();) {
    const BytesView rest = BytesView(bytes).substr(at);
    // Without a head, the first intact frame supplies the mark.
    const auto frame = open_frame(rest, mark == 0 && is_mark_of(mark_in(rest), number) ? mark_in(rest) : mark);
    const bool is_chained = frame && at == scan.end && frame->previous == scan.last_checksum;
    // A frame that does not prove the gap before it durable may be the remains of a torn write.
    if (!frame || (!is_chained && frame->proven <= scan.end)) {
      at += frame_unit;
      continue;
    }
    if (!is_chained) scan.gaps.push_back({{number, scan.end}, {number, at}});
    visit_entries(number, bytes, frame->entries, visit);
    mark = mark_in(rest);
    scan.last_checksum = frame->checksum;
    scan.end = at += frame->bytes;
  }
  return scan;
}

}  // namespace

Result<DamageMap> map_damage(Files& files, Position proven) {
  auto numbers = file_numbers(files, segment_prefix);
  if (!numbers) return std::unexpected(std::move(numbers.error()));
  DamageMap map{.segments = *std::move(numbers)};
  std::uint32_t oldest = 1;
  Position end;
  std::uint64_t last_checksum = 0;
  for (const std::uint32_t number : map.segments) {
    const auto scan = scan_segment(files, number, [&](const Place&, const Entry& entry) {
      if (entry.table.kind == TableId::Kind::own) oldest = static_cast<std::uint32_t>(ByteReader(entry.row).varint());
    });
    if (!scan) return std::unexpected(scan.error());
    const bool was_being_created = number == map.segments.back() && !scan->head && scan->is_blank;
    if (scan->has_bad_blocks || !scan->gaps.empty() || (!scan->head && !was_being_created)) map.damaged.insert(number);
    if (scan->is_truncated && number == map.segments.back()) map.damaged.insert(number);
    if (was_being_created) break;
    if (end.segment != 0 && (!scan->head || scan->head->previous != last_checksum)) {
      map.gaps.push_back({end, {number, 0}});
      if (scan->head) map.damaged.insert(number - 1);
    }
    map.gaps.insert(map.gaps.end(), scan->gaps.begin(), scan->gaps.end());
    end = {number, scan->end};
    last_checksum = scan->last_checksum;
  }
  // The open end counts as a gap, so that every entry has a horizon (row_contexts.hpp).
  map.gaps.push_back({end, {std::numeric_limits<std::uint32_t>::max(), 0}});

  const auto is_compacted = [oldest](std::uint32_t number) { return number < oldest; };
  std::ranges::copy_if(map.segments, std::back_inserter(map.obsolete), is_compacted);
  std::erase_if(map.segments, is_compacted);
  std::erase_if(map.damaged, is_compacted);
  if (!map.segments.empty() && map.segments.front() > oldest) map.damaged.insert(oldest);
  if (end < proven) map.damaged.insert(proven.segment);
  return map;
}

Result<> visit_intact(Files& files, std::uint32_t segment, const Log::EntryVisitor& visit) {
  const auto scan = scan_segment(files, segment, visit);
  return scan ? Result<>{} : std::unexpected(scan.error());
}

}  // namespace starling::storage::log
