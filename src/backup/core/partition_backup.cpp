#include "backup/core/partition_backup.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace starling::backup {
namespace {

constexpr std::uint64_t chunks_per_read = 4;
constexpr int read_failures_max = 2;

}  // namespace

void PartitionBackup::next(api::Callback<Block> then) {
  if (pending_.empty()) {
    cluster_.scan(partition_, cursor_, [this, then = std::move(then)](api::Result<api::StoredPage> page) mutable {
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
  page_ = std::move(page);
  for (const Record& record : page_.items) met_atomic_keys_ |= ring::classify(record.key) == ring::KeyKind::atomic;
  std::erase_if(page_.items, [](const Record& record) { return !is_client_key(record); });
  for (const Record& record : page_.items) {
    for (const large::Manifest& value : manifests_of(decode_state(record.states).value_or(causal::Object()))) {
      const Progress& progress = progress_[value.upload];
      if (progress.bytes < value.bytes && progress.failures < read_failures_max) pending_.push_back(value);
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
    ++progress.failures;
    pending_.clear();
    return block;
  }
  for (std::size_t at = 0; at < bytes->size(); at += value.chunk_bytes)
    block.push_back(
        chunk_record(value.upload, (progress.bytes + at) / value.chunk_bytes, bytes->substr(at, value.chunk_bytes)));
  progress.bytes += bytes->size();
  if (progress.bytes >= value.bytes) pending_.pop_back();
  return finish_page(std::move(block));
}

PartitionBackup::Block PartitionBackup::finish_page(Block block) {
  if (!pending_.empty()) return block;
  std::ranges::move(page_.items, std::back_inserter(block));
  cursor_ = page_.cursor;
  done_ = cursor_.empty();
  return block;
}

}  // namespace starling::backup
