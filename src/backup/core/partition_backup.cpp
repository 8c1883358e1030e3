#include "backup/core/partition_backup.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/ensure.hpp"
#include "causal/parts.hpp"
#include "format/key.hpp"

namespace starling::backup {
namespace {

constexpr std::uint64_t chunks_per_read = 4;
constexpr int read_failures_max = 2;
constexpr std::size_t index_part_entries = 8192;

}  // namespace

void PartitionBackup::next(api::Callback<Block> then) {
  if (!std::exchange(has_probed_, true)) {
    cluster_.probe(partition_, [this, then = std::move(then)](const api::Result<api::StoredSummaries>& probe) mutable {
      if (probe) clock_.on_probe(*probe);
      next(std::move(then));
    });
    return;
  }
  if (base_) {
    cluster_.summarize(partition_, [this, then = std::move(then)](api::Result<api::StoredSummaries> read) mutable {
      if (!read) return then(std::move(read).error());
      if (clock_.is_too_early(read->clock)) return then(Block());
      clock_.on_read(read->clock);
      search_.emplace(*std::exchange(base_, std::nullopt), read->summaries);
      then(finish_partition({}));
    });
    return;
  }
  if (pending_.empty()) {
    format::ScanRanges ranges = search_ ? search_->batch() : format::ScanRanges();
    if (single_pass_ && !search_) ranges.push_back(all_tokens);
    cluster_.scan(partition_, ranges, cursor_,
                  [this, then = std::move(then)](api::Result<api::StoredPage> page) mutable {
                    if (!page) return then(std::move(page).error());
                    then(on_page(*std::move(page)));
                  });
    return;
  }
  const large::Manifest value = pending_.back();
  const std::uint64_t offset = progress_[value.upload].bytes;
  cluster_.read(value, {offset, std::min(chunks_per_read * value.chunk_bytes, value.bytes - offset)},
                [this, then = std::move(then)](const api::Result<Bytes>& bytes) mutable { then(on_chunks(bytes)); });
}

PartitionBackup::Block PartitionBackup::on_page(api::StoredPage page) {
  if (!page.cursor.empty() && clock_.is_too_early(page.clock)) return {};
  page_ = {{}, std::move(page.cursor)};
  rows_.clear();
  clock_.on_read(page.clock);
  const auto compresses = [&](const Record& record) {
    return page.compressed && !uncompressed_.contains(ring::Key{.bytes = record.key, .token = {}}.bucket());
  };
  page.sums.resize(page.items.size(), format::unknown_sum);  // an older node sends none
  for (std::size_t i = 0; i < page.items.size(); ++i) {
    Record& record = page.items[i];
    rows_.push_back({ring::token_of(record.key).value, page.sums[i]});
    splits_index_ |= ring::is_item(ring::classify(record.key));
    if (search_ && !search_->is_changed(rows_.back())) continue;
    if (ring::is_register(ring::classify(record.key))) {
      met_atomic_keys_ = true;
      if (compresses(record)) compress_atomic(record);
      if (!record.states.empty()) page_.items.push_back(std::move(record));
    } else if (is_client_key(record)) {
      for (const large::Manifest& value : manifests_of(causal::join_parts(record.states).value_or(causal::Object()))) {
        Progress& progress = progress_[value.upload];
        progress.compress = compresses(record);
        if (progress.failures >= read_failures_max)
          rows_.back().sum = format::unknown_sum;  // the next backup tries again
        else if (progress.bytes < value.bytes)
          pending_.push_back(value);
      }
      clock_.trim_context(record);
      page_.items.push_back(std::move(record));
    }
  }
  return finish_page({});
}

api::Result<PartitionBackup::Block> PartitionBackup::on_chunks(const api::Result<Bytes>& bytes) {
  const large::Manifest value = pending_.back();
  Progress& progress = progress_[value.upload];
  Block block;
  if (!bytes) {
    const api::ErrorCode code = bytes.error().code;
    if (code != api::ErrorCode::not_found && code != api::ErrorCode::storage_failed) return bytes.error();
    // The value may have been replaced. The cursor has not moved, so the next call reads the same page again.
    ++progress.failures;
    pending_.clear();
    return block;
  }
  for (std::size_t at = 0; at < bytes->size(); at += value.chunk_bytes)
    block.push_back(chunk_record(value.upload, (progress.bytes + at) / value.chunk_bytes,
                                 bytes->substr(at, value.chunk_bytes), progress.compress));
  progress.bytes += bytes->size();
  if (progress.bytes >= value.bytes) pending_.pop_back();
  return finish_page(std::move(block));
}

PartitionBackup::Block PartitionBackup::finish_page(Block block) {
  // Keys, cursor and index advance together, after the chunks. A page that is read again thus leaves no key twice.
  if (!pending_.empty()) return block;
  std::ranges::move(page_.items, std::back_inserter(block));
  cursor_ = page_.cursor;
  for (const RowIndex::Row& row : rows_) {
    if (search_)
      search_->add(row);
    else if (row.sum != 0)
      index_.rows.push_back(row);
  }
  if (!cursor_.empty()) return with_index_part(std::move(block));
  if (search_) search_->finish_batch();
  return finish_partition(std::move(block));
}

PartitionBackup::Block PartitionBackup::finish_partition(Block block) {
  ensure(pending_.empty(), "a partition's index follows all of its chunks");
  done_ = !search_ || search_->batch().empty();
  if (!done_) return with_index_part(std::move(block));
  if (auto clock = clock_.record()) block.push_back(*std::move(clock));
  index_.sort();
  block.push_back(index_record(search_ ? search_->take_index() : std::exchange(index_, {})));
  return block;
}

PartitionBackup::Block PartitionBackup::with_index_part(Block block) {
  if (!splits_index_) return block;
  // The next page may have further rows with the last token.
  const Token reached{rows_.empty() ? 0 : rows_.back().token};
  const auto part = search_ ? search_->take_part(index_part_entries) : index_.take_part(reached, index_part_entries);
  if (part) block.push_back(index_part_record(*part));
  return block;
}

}  // namespace starling::backup
