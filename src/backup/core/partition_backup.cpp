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

Bytes announcement_key() { return ring::join_names(ring::reserved_bucket, "row ahead"); }

}  // namespace

Record announcement_of(const Record& key) {
  Record announcement{announcement_key(), key.states, key.values};
  announcement.states.push_back(key.key);
  return announcement;
}

std::optional<Record> announced_in(const Record& record) {
  if (record.states.empty() || record.key != announcement_key()) return std::nullopt;
  return Record{record.states.back(), {record.states.begin(), record.states.end() - 1}, record.values};
}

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
  if (auto announcement = std::exchange(pending_.back().announcement, std::nullopt)) {
    announced_[pending_.back().key] = pending_.back().state;
    return then(Block{*std::move(announcement)});
  }
  const large::Manifest value = pending_.back().value;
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
      clock_.trim_context(record);
      if (!add_pending(record, compresses(record)))
        rows_.back().sum = format::unknown_sum;  // the next backup tries again
      page_.items.push_back(std::move(record));
    }
  }
  return finish_page({});
}

bool PartitionBackup::add_pending(const Record& record, bool compress) {
  const causal::Object state = causal::join_parts(record.states).value_or(causal::Object());
  std::vector<large::Manifest> values = manifests_of(state);
  if (values.empty()) return true;
  const bool readable = std::erase_if(values, [&](const large::Manifest& value) {
                          return progress_[value.upload].failures >= read_failures_max;
                        }) == 0;
  // If a page is read again and the key has changed, all its chunks follow a new announcement.
  const std::uint64_t dots = causal::fingerprint(state);
  const bool announces = announces_ && readable && announced_[record.key] != dots;
  if (announces) std::ranges::reverse(values);  // a restore takes them in the order of manifests_of()
  for (const large::Manifest& value : values) {
    Progress& progress = progress_[value.upload];
    progress.compress = compress;
    if (announces) progress.bytes = 0;
    if (progress.bytes < value.bytes) pending_.push_back({value, record.key, {}, dots});
  }
  if (announces) pending_.back().announcement = announcement_of(record);
  return readable;
}

api::Result<PartitionBackup::Block> PartitionBackup::on_chunks(const api::Result<Bytes>& bytes) {
  const large::Manifest value = pending_.back().value;
  Progress& progress = progress_[value.upload];
  Block block;
  if (!bytes) {
    const api::ErrorCode code = bytes.error().code;
    if (code != api::ErrorCode::not_found && code != api::ErrorCode::storage_failed) return bytes.error();
    // The value may have been replaced. The cursor has not moved, so the next call reads the same page again.
    ++progress.failures;
    announced_.erase(pending_.back().key);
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
  announced_.clear();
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
