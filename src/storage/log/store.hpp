#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "format/key.hpp"
#include "storage/log/index.hpp"
#include "storage/log/log.hpp"
#include "storage/log/saved_index.hpp"

namespace starling::storage::log {

/// Tables of keys and rows in one log, with transactions, each of which is a frame. The index of every table is in
/// memory and follows each change at once; what is in the frame under way is read from there.
class Store {
 public:
  static Result<std::unique_ptr<Store>> open(std::unique_ptr<Files> files, const LogOptions& options);

  Result<> begin();
  /// Appends the transaction. After `disk_full` it may be retried or rolled back.
  Result<> commit();
  void rollback();
  /// Makes all commits durable.
  Result<> sync() { return log_->sync(); }

  /// Adds a key that the table does not have. Here and below, an `object` is encoded in place of the row.
  Result<> insert(TableId table, const ring::Key& key, BytesView row, const causal::Object* object = nullptr);
  /// Replaces the row of an existing key.
  Result<> update(TableId table, const ring::Key& key, BytesView row, const causal::Object* object = nullptr);
  /// Removes a key. Returns false if it does not exist.
  Result<bool> erase(TableId table, const ring::Key& key);
  /// Writes an entry whose id the caller has already resolved.
  Result<> write(const Entry& entry, const causal::Object* object = nullptr);
  /// Removes all keys with tokens in [first, last].
  Result<> erase_range(TableId table, Token first, Token last);

  /// Prefetches the entries of these tokens.
  void expect(TableId table, std::span<const Token> tokens);
  /// See Engine::prefetch().
  Result<> prefetch(std::span<const Token> tokens);
  /// Returns the entry of a key, as a view into `bytes` or the cache. For `suffices`, see Engine::view_or_outline().
  Result<std::optional<Entry>> find(TableId table, const ring::Key& key, Bytes& bytes,
                                    const Engine::OutlineTest& suffices = {});
  /// Returns the entry at `place`, as a view into `bytes`.
  Result<Entry> read(const Place& place, Bytes& bytes, Reader reader = Reader::request);
  using EntryVisitor = std::function<bool(const Entry& entry)>;
  /// Visits a table in (token, key) order until `visit` returns false. `visit` must not write.
  Result<> scan(TableId table, const EntryVisitor& visit);
  /// Visits only the keys after `after`, up to token `last`.
  Result<> scan(TableId table, const ring::Key& after, Token last, const EntryVisitor& visit);
  /// Visits rows as Engine::scan_beginning() does.
  Result<> scan_rows(const RowFilter& filter, const ring::Key& after, Token last, const EntryVisitor& visit);
  /// See Engine::scan_items().
  Result<> scan_items(const ring::ItemRange& range, const RowFilter& filter, const Engine::RowVisitor& visit);

  /// Syncs the log and writes the manifest.
  Result<> save_manifest(std::vector<Engine::Record> records);
  /// Writes the next `slots` slots of the saved index.
  Result<> save_index(std::size_t slots);
  /// Deletes a partly saved index, if any, to free its space.
  Result<> give_up_saving();
  /// Deletes the saved index once all of the log has been rewritten, after which no start can use it.
  Result<> remove_stale_index();
  /// Deletes every saved index that may name a key of a segment that was removed.
  Result<> remove_outdated_indexes();
  /// Returns whether a save is in progress.
  bool saves_index() const { return index_writer_.has_value(); }
  /// Returns the progress of that save.
  std::uint64_t saved_slots() const { return index_writer_ ? index_writer_->saved_slots() : 0; }
  /// Returns the bytes appended since the last save began.
  std::uint64_t unsaved_bytes() const { return log_->written() - saved_; }
  /// Returns how many of those bytes are chunks written by this process.
  std::uint64_t unsaved_chunk_bytes() const { return unsaved_chunk_bytes_; }

  const Index& index(TableId table) const;
  const Indexes& indexes() const { return indexes_; }
  const BucketIndex& buckets() const { return labels_.buckets(); }
  const NameIndex& names() const { return names_; }
  /// Estimates the memory of the indexes outside their slots.
  std::uint64_t extra_memory_bytes() const { return labels_.memory_bytes() + names_.memory_bytes(); }
  std::uint64_t count_slots() const;
  Log& log() { return *log_; }
  Files& files() { return *files_; }
  /// Returns the total size of the entries in the indexes.
  std::uint64_t live_bytes() const { return live_bytes_; }

 private:
  /// A smaller row costs little more to read than its outline.
  static constexpr std::size_t outlined_bytes_min = 8 * 1024;

  struct Change {
    TableId table;
    SlotId id;
    Place before;
    RowLabel label;
    std::uint32_t item_at{}, item_bytes{};  ///< the key of an item, in the frame
  };
  struct Scanner;
  struct ItemScanner;
  Store() = default;

  Result<> confirm_end();
  /// Returns where the current transaction's frame will be written.
  Place frame_place() const { return log_->next(); }
  void note_vote(TableId table, const ring::Key& key);
  SlotId free_id(TableId table, Token token) const;
  /// Acts as read(), but may return a view into the cache.
  Result<Entry> view(const Place& place, Bytes& bytes, Reader reader);
  bool is_in_frame(const Place& place) const;
  /// Returns where the log's files have these tokens. Valid until the next call.
  std::span<const Place> places_of(TableId table, std::span<const Token> tokens);
  /// Changes a slot, and with an `item`, which is a key in the frame, the name index and the collection's size.
  void set(TableId table, SlotId id, Place place, const RowLabel& label, BytesView item = {});
  using ItemVisitor = std::function<bool(std::span<const BytesView> keys, std::span<const Index::Slot> slots)>;
  /// Visits a range in batches. A slot has only its token if Index::find_unshared() skips it.
  void visit_items(const ring::ItemRange& range, std::size_t expected, const ItemVisitor& visit);
  Result<> erase_items(Token first, Token last);
  Result<> measure_collections();

  std::unique_ptr<Files> files_;
  std::optional<Log> log_;
  Indexes indexes_;
  RowLabels labels_;
  NameIndex names_;
  std::optional<IndexWriter> index_writer_;
  std::uint64_t saved_{};  ///< of what the log has written
  std::uint64_t unsaved_chunk_bytes_{};
  std::uint64_t live_bytes_{};
  bool may_have_saved_index_{true};
  bool in_transaction_{};
  Bytes frame_;
  std::vector<Change> changes_;
  bool has_vote_{};  ///< the current frame changes an atomic key or a record, other than by compaction
  std::vector<Token> voted_keys_;
  std::vector<Place> chunks_;  ///< in the current frame; evicted from the page cache after the sync
  Bytes shown_;                ///< the entry that a scan is at
  /// Reused buffers.
  std::pair<std::vector<SlotId>, std::vector<Place>> expected_;
};

}  // namespace starling::storage::log
