#include "storage/log/saved_index.hpp"

#include <algorithm>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/byte_stream.hpp"
#include "base/ensure.hpp"
#include "storage/log/file_names.hpp"
#include "storage/log/recovery.hpp"

namespace starling::storage::log {

namespace {

/// A fixed frame mark suffices, since an index is never searched for frames.
constexpr std::uint64_t index_mark = 0x33'7865'646e'69ULL;  // "index3"
/// The files of older releases still prove how far the log had come.
constexpr std::uint64_t unsummarised_mark = 0x32'7865'646e'69ULL;  // "index2"
constexpr std::uint64_t unlabelled_mark = 0x31'7865'646e'69ULL;    // "index1"
/// A row's label is the id of its key space, followed by these bits.
constexpr unsigned label_bits = 3;
constexpr std::uint64_t label_is_live = 1;
constexpr std::uint64_t prefix_follows = 2;
constexpr std::uint64_t chunk_bytes_follow = 4;
/// Stands in place of the kind of a table in a frame of names.
constexpr char names_kind = 0x7f;
/// Bytes synced or freed per step. Writes wait for each step.
constexpr std::uint64_t step_bytes = 512 * 1024;
constexpr std::size_t slot_bytes_max = 24 + 3 * varint_bytes_max;

/// Returns the numbers of the index files, newest first.
Result<std::vector<std::uint32_t>> saved_numbers(Files& files) {
  auto numbers = file_numbers(files, index_prefix);
  if (numbers) std::ranges::reverse(*numbers);
  return numbers;
}

}  // namespace

// --- Writing ----------------------------------------------------------------------------------

IndexWriter::IndexWriter(Files& files, Log& log, std::vector<std::uint32_t> older)
    : files_(&files), log_(&log), older_(std::move(older)), number_(older_.empty() ? 1 : older_.front() + 1) {}

Result<IndexWriter> IndexWriter::begin(Files& files, Log& log) {
  auto numbers = saved_numbers(files);
  if (!numbers) return std::unexpected(numbers.error());
  IndexWriter writer(files, log, *std::move(numbers));
  auto file = files.open(name_of(index_prefix, writer.number_));
  if (!file) return std::unexpected(std::move(file.error()));
  writer.file_ = *std::move(file);

  // The start of replay is fixed before any slot is read, so replay covers every write that the slots may miss.
  const LogStart start = log.end();
  ByteWriter out(frame_header_bytes + varint_bytes_max * (5 + 2 * start.ends.size()));
  out.bytes(Bytes(frame_header_bytes, '\0'));
  for (const std::uint64_t value : {std::uint64_t{start.segment}, std::uint64_t{start.offset}, start.last.checksum,
                                    std::uint64_t{start.last.offset}, std::uint64_t{start.ends.size()}})
    out.varint(value);
  for (const auto& [segment, end] : start.ends) {
    out.varint(segment);
    out.varint(end);
  }
  if (auto written = writer.write(std::move(out).take()); !written) return std::unexpected(std::move(written.error()));
  return writer;
}

/// Each frame holds slots of one table, or names. An empty frame ends the file.
Result<bool> IndexWriter::step(const Indexes& indexes, const RowLabels& labels, const NameIndex& names,
                               std::size_t slots) {
  if (names.size() == 0) next_name_.reset();
  if (next_name_) {
    auto written = write_names(names, slots);
    return written ? Result<bool>(false) : std::unexpected(std::move(written.error()));
  }
  const auto at = next_ ? indexes.find(table_) : indexes.upper_bound(table_);
  if (is_whole_ || at == indexes.end()) {
    auto done = is_whole_ ? Result<>{} : finish();
    if (done && !older_.empty()) done = log_->wait_for([this] { return shorten_older(); });
    return done ? Result<bool>(older_.empty()) : std::unexpected(std::move(done.error()));
  }
  table_ = at->first;
  ByteWriter out(frame_header_bytes + 9 + slots * slot_bytes_max);
  out.bytes(Bytes(frame_header_bytes, '\0'));
  out.byte(static_cast<std::uint8_t>(table_.kind));
  out.fixed64(table_.target.value);
  const SlotId from = std::exchange(next_, std::nullopt).value_or(SlotId{});
  at->second.visit_from(from, [&](const Index::Slot& slot) {
    if (slots-- == 0) next_ = slot.id;
    if (next_) return false;
    out.fixed64(slot.id.token.value);
    out.fixed64(slot.place.segment | std::uint64_t{slot.place.offset} << 32);
    out.varint(slot.place.size);
    out.varint(slot.id.ordinal);
    if (table_ == rows_table) write_label(out, labels.label_of(slot), labels.buckets());
    ++saved_slots_;
    return true;
  });
  auto written = write(std::move(out).take());
  return written ? Result<bool>(false) : std::unexpected(std::move(written.error()));
}

void IndexWriter::write_label(ByteWriter& out, const RowLabel& label, const BucketIndex& buckets) {
  if (label.space >= named_.size()) named_.resize(buckets.spaces().size());
  const auto [live, chunk_bytes] = label.content;
  out.varint(std::uint64_t{label.space} << label_bits | (live ? label_is_live : 0) |
             (named_[label.space] ? 0 : prefix_follows) | (chunk_bytes != 0 ? chunk_bytes_follow : 0));
  if (!named_[label.space]) out.sized_bytes(buckets.spaces()[label.space].prefix);
  if (chunk_bytes != 0) out.varint(chunk_bytes);
  const auto [actor_or_sum, n_or_live, expiry_s, single, spent] = label.summary;
  out.fixed64(actor_or_sum);
  out.varint(n_or_live);
  out.varint(std::uint64_t{expiry_s} << 2 | (single ? 2 : 0) | (spent ? 1 : 0));
  named_[label.space] = true;
}

/// Writes about as many bytes as so many slots take, and no more names. The frame says how far the log had come,
/// because the names would not match the slots of a shorter log.
Result<> IndexWriter::write_names(const NameIndex& names, std::size_t slots) {
  constexpr std::size_t bytes_per_slot = 32;
  ByteWriter out(frame_header_bytes + slots * slot_bytes_max);
  out.bytes(Bytes(frame_header_bytes, '\0'));
  out.byte(names_kind);
  out.varint(log_->next().segment);
  out.varint(log_->next().offset);
  const std::uint64_t end = saved_slots_ + slots;
  names.visit(*std::exchange(next_name_, std::nullopt), {}, false, [&](std::span<const BytesView> block) {
    if (saved_slots_ >= end) next_name_ = block.front();
    if (next_name_) return false;
    for (BytesView previous; const BytesView name : block) {
      const BytesView rest(std::ranges::mismatch(name, previous).in1, name.end());
      out.varint(name.size() - rest.size());
      out.sized_bytes(rest);
      saved_slots_ += 1 + rest.size() / bytes_per_slot;
      previous = name;
    }
    return true;
  });
  return write(std::move(out).take());
}

/// Syncs incrementally, to keep the final sync short.
Result<> IndexWriter::write(Bytes frame) {
  ensure(!is_whole_, "nothing follows the last frame of an index");
  last_checksum_ = seal_frame(frame, index_mark, {.previous = last_checksum_});
  auto done = file_->write(end_, frame);
  end_ += frame.size();
  if (!done || end_ - synced_ < step_bytes) return done;
  synced_ = end_;
  return log_->wait_for([this] { return file_->sync(); });
}

/// Syncs the log first: once the file has its last frame, every entry that it names must be durable.
Result<> IndexWriter::finish() {
  auto done = log_->sync();
  if (done) done = write(Bytes(frame_header_bytes, '\0'));
  if (done) done = log_->wait_for([this] { return file_->sync(); });
  if (done) done = log_->wait_for([this] { return files_->sync_names(); });
  is_whole_ = done.has_value();
  return done;
}

Result<> IndexWriter::shorten_older() {
  ensure(is_whole_, "an older index stays until the new one is durable");
  const std::string name = name_of(index_prefix, older_.back());
  const auto file = files_->open(name);
  const auto size = file ? (*file)->size() : std::unexpected(file.error());
  if (!size) return std::unexpected(size.error());
  if (*size > step_bytes) return (*file)->truncate(*size - step_bytes);
  older_.pop_back();
  return files_->remove(name);
}

Result<> IndexWriter::give_up() {
  file_.reset();
  if (!is_whole_) return files_->remove(name_of(index_prefix, number_));
  for (const std::uint32_t number : older_)
    if (auto removed = files_->remove(name_of(index_prefix, number)); !removed) return removed;
  return {};
}

// --- Reading ----------------------------------------------------------------------------------

namespace {

/// Reads an index file frame by frame. run() returns nothing if it is incomplete, damaged or unreadable.
class IndexReader {
 public:
  explicit IndexReader(File& file) : file_(file), size_(file.size().value_or(0)) {}

  std::optional<SavedIndex> run() {
    SavedIndex saved;
    auto frame = next();
    if (!frame || !read_start(frame->entries, saved.start.emplace())) return std::nullopt;
    saved.has_summaries = mark_in(bytes_) == index_mark;
    saved.proven = {saved.start->segment, saved.start->offset};
    while ((frame = next())) {
      if (frame->entries.empty()) return saved;
      const BytesView bytes = frame->entries;
      if (!(bytes.front() == names_kind ? read_names(bytes.substr(1), saved) : read_slots(bytes, saved)))
        return std::nullopt;
    }
    return std::nullopt;
  }

  /// Returns the segment in which replay begins, or 0.
  std::uint32_t start_segment() {
    LogStart start;
    const auto frame = next();
    return frame && read_start(frame->entries, start) ? start.segment : 0;
  }

 private:
  std::optional<Frame> next() {
    bytes_.resize(frame_header_bytes);
    if (!file_.read(offset_, bytes_) || offset_ + frame_size(bytes_) > size_) return std::nullopt;
    const std::uint64_t mark = mark_in(bytes_);
    if (mark != index_mark && mark != unsummarised_mark && mark != unlabelled_mark) return std::nullopt;
    bytes_.resize(frame_size(bytes_));
    if (!file_.read(offset_, bytes_)) return std::nullopt;
    const auto frame = open_frame(bytes_, mark);
    if (!frame || frame->previous != last_checksum_) return std::nullopt;
    last_checksum_ = frame->checksum;
    offset_ += frame->bytes;
    return frame;
  }

  static bool read_start(BytesView bytes, LogStart& start) {
    ByteReader in(bytes);
    start.segment = static_cast<std::uint32_t>(in.varint());
    start.offset = static_cast<std::uint32_t>(in.varint());
    start.last.checksum = in.varint();
    start.last.offset = static_cast<std::uint32_t>(in.varint());
    for (std::size_t left = in.count(2); left > 0; --left) {
      const auto segment = static_cast<std::uint32_t>(in.varint());
      start.ends[segment] = static_cast<std::uint32_t>(in.varint());
    }
    return in.finished();
  }

  RowLabel read_label(ByteReader& in, BucketIndex& buckets) {
    const std::uint64_t label = in.varint();
    if ((label & prefix_follows) != 0) spaces_[label >> label_bits] = buckets.add(in.sized_bytes());
    const auto space = spaces_.find(label >> label_bits);
    in.require(space != spaces_.end());
    if (in.failed()) return {};
    return {space->second,
            {(label & label_is_live) != 0, (label & chunk_bytes_follow) != 0 ? in.varint() : 0},
            mark_in(bytes_) == index_mark ? read_summary(in) : RowSummary{}};
  }

  static RowSummary read_summary(ByteReader& in) {
    const std::uint64_t actor_or_sum = in.fixed64();
    const auto n_or_live = static_cast<std::uint32_t>(in.varint());
    const std::uint64_t rest = in.varint();
    return {actor_or_sum, n_or_live, static_cast<std::uint32_t>(rest >> 2), (rest & 2) != 0, (rest & 1) != 0};
  }

  static bool read_names(BytesView bytes, SavedIndex& saved) {
    ByteReader in(bytes);
    const Position end{static_cast<std::uint32_t>(in.varint()), static_cast<std::uint32_t>(in.varint())};
    saved.proven = std::max(saved.proven, end);
    for (Bytes name; !in.failed() && !in.finished();) {
      const std::uint64_t shared = in.varint();
      if (shared > name.size()) return false;
      saved.names.insert(name.erase(shared).append(in.sized_bytes()));
    }
    return in.finished();
  }

  bool read_slots(BytesView bytes, SavedIndex& saved) {
    ByteReader in(bytes);
    TableId table{.kind = static_cast<TableId::Kind>(in.byte())};
    table.target = NodeId{in.fixed64()};
    Index& index = saved.indexes[table];
    const bool labelled = mark_in(bytes_) != unlabelled_mark && table == rows_table;
    while (!in.failed() && !in.finished()) {
      SlotId id{Token{in.fixed64()}};
      const std::uint64_t at = in.fixed64();
      const auto size = static_cast<std::uint32_t>(in.varint());
      id.ordinal = static_cast<std::uint32_t>(in.varint());
      const RowLabel label = labelled ? read_label(in, saved.labels.buckets()) : RowLabel{};
      if (in.failed()) break;
      const Place place{static_cast<std::uint32_t>(at), static_cast<std::uint32_t>(at >> 32), size};
      if (labelled)
        saved.labels.set(index, id, place, label);
      else
        index.set(id, place);
      saved.proven = std::max(saved.proven, place.begin());
      saved.live_bytes += size;
    }
    return in.finished();
  }

  File& file_;
  std::uint64_t size_;
  std::uint64_t offset_{};
  Bytes bytes_;                                                ///< the current frame
  std::unordered_map<std::uint64_t, BucketIndex::Id> spaces_;  ///< by their ids in the file
  std::uint64_t last_checksum_{};
};

}  // namespace

Result<SavedIndex> load_index(Files& files, std::uint32_t oldest) {
  const auto numbers = saved_numbers(files);
  if (!numbers) return std::unexpected(numbers.error());
  Position proven;
  for (const std::uint32_t number : *numbers) {
    const auto file = files.open(name_of(index_prefix, number));
    auto saved = file ? IndexReader(**file).run() : std::nullopt;
    if (!saved) continue;
    saved->proven = proven = std::max(proven, saved->proven);
    // Replay must see every write since the index began. A compacted segment has taken its erasures with it.
    if (saved->start->segment >= oldest && has_reached(files, *saved->start)) return *std::move(saved);
  }
  return SavedIndex{.proven = proven};
}

Result<bool> remove_indexes_before(Files& files, std::uint32_t oldest) {
  const auto numbers = saved_numbers(files);
  if (!numbers) return std::unexpected(numbers.error());
  bool removed = false;
  for (const std::uint32_t number : *numbers) {
    const std::string name = name_of(index_prefix, number);
    if (const auto file = files.open(name); file && IndexReader(**file).start_segment() >= oldest) continue;
    if (auto gone = files.remove(name); !gone) return std::unexpected(std::move(gone.error()));
    removed = true;
  }
  return removed;
}

}  // namespace starling::storage::log
