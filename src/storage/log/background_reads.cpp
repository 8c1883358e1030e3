#include "storage/log/background_reads.hpp"

#include <algorithm>
#include <utility>

#include "storage/log/segment_cache.hpp"

namespace starling::storage::log {

namespace {

/// Enough for the next pages of a dozen scans.
constexpr std::uint64_t read_ahead_bytes_kept = 16 * 1024 * 1024;
/// The memory of a range besides its bytes.
constexpr std::uint64_t range_overhead_bytes = 192;

/// Returns whether one read serves both. A disk reads whole sectors anyway.
bool can_extend(const Place& range, const Place& next) {
  constexpr std::uint64_t sector_bytes = 512;
  return range.segment == next.segment && next.offset <= range.end() + sector_bytes && range.size < large_bytes;
}

}  // namespace

struct BackgroundReads::Batch final : DiskReads {
  Batch(std::vector<Wanted> wanted, Reader reader)
      : DiskReads(wanted.size(), reader == Reader::bulk, wanted.size() == 1 && wanted.front().place.size < large_bytes),
        ranges(std::move(wanted)),
        results(ranges.size()) {}

  void read(std::size_t index) override {
    const Place place = ranges[index].place;
    const std::shared_ptr<File> file = std::move(ranges[index].file);
    Bytes& bytes = *results[index];
    resize_for_overwrite(bytes, place.size);
    auto got = ranges[index].uncached ? file->read_uncached(place.offset, bytes) : file->read(place.offset, bytes);
    if (ranges[index].uncached && place.size >= large_bytes) file->evict(place.offset, place.size);  // the probe's page
    if (!got) results[index] = std::unexpected(std::move(got.error()));
  }

  std::vector<Wanted> ranges;
  std::vector<Result<Bytes>> results;
};

bool BackgroundReads::may_read_ahead() {
  trim(read_ahead_bytes_kept);
  return bulk_bytes_ < 2 * read_ahead_bytes_kept;
}

void BackgroundReads::start(std::vector<Wanted> wanted, Reader reader, AwaitedReads& awaited) {
  if (wanted.empty()) return;
  trim(read_ahead_bytes_kept);
  std::ranges::sort(wanted, {}, [](const Wanted& one) { return one.place.begin(); });
  std::vector<Wanted> ranges;
  for (Wanted& next : wanted) {
    if (ranges.empty() || !can_extend(ranges.back().place, next.place)) {
      ranges.push_back(std::move(next));
      continue;
    }
    Place& range = ranges.back().place;
    range.size = static_cast<std::uint32_t>(std::max(range.end(), next.place.end()) - range.offset);
    ranges.back().uncached |= next.uncached;
  }
  auto& batch =
      (reader == Reader::bulk ? bulk_ : requested_).emplace_back(std::make_shared<Batch>(std::move(ranges), reader));
  for (std::size_t i = 0; i < batch->count(); ++i) {
    const Place& place = batch->ranges[i].place;
    // find() looks only at the nearest range, so none may begin inside this one.
    const Position end{place.segment, static_cast<std::uint32_t>(place.end())};
    const auto behind = ranges_.erase(ranges_.lower_bound(place.begin()), ranges_.lower_bound(end));
    ranges_.emplace_hint(behind, place.begin(), Location{&batch, i});
    if (batch->is_bulk()) bulk_bytes_ += place.size + range_overhead_bytes;
  }
  awaited.push_back(batch);
  start_(batch);
}

std::optional<Result<BytesView>> BackgroundReads::find(const Place& place, AwaitedReads* awaited) const {
  const auto behind = ranges_.upper_bound(place.begin());
  if (behind == ranges_.begin()) return std::nullopt;
  const auto& [holder, index] = std::prev(behind)->second;
  const Batch& batch = **holder;
  const Place& range = batch.ranges[index].place;
  if (range.segment != place.segment || range.end() < place.end()) return std::nullopt;
  if (awaited != nullptr && (awaited->empty() || awaited->back() != *holder)) awaited->push_back(*holder);
  if (!batch.done()) return deferred();
  const Result<Bytes>& bytes = batch.results[index];
  if (!bytes) return std::unexpected(bytes.error());
  return BytesView(*bytes).substr(place.offset - range.offset, place.size);
}

void BackgroundReads::trim(std::uint64_t bulk_bytes_kept) {
  while (drop_oldest(requested_) || (bulk_bytes_ > bulk_bytes_kept && drop_oldest(bulk_))) {
  }
}

bool BackgroundReads::drop_oldest(std::deque<std::shared_ptr<Batch>>& batches) {
  if (batches.empty() || batches.front().use_count() > 1) return false;
  for (const Wanted& range : batches.front()->ranges) {
    const auto found = ranges_.find(range.place.begin());
    if (found != ranges_.end() && found->second.batch == &batches.front()) ranges_.erase(found);
    if (batches.front()->is_bulk()) bulk_bytes_ -= range.place.size + range_overhead_bytes;
  }
  batches.pop_front();
  return true;
}

}  // namespace starling::storage::log
