#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "ring/key.hpp"
#include "storage/log/index.hpp"
#include "storage/log/log.hpp"
#include "storage/log/saved_index.hpp"

namespace starling::storage::log {

/// Tables of keys and rows in one log, with transactions, each of which is a frame. The index of every table is in
/// memory and follows each change at once; what is in the frame under way is read from there.
class Store {
 public:
  static Result<std::unique_ptr<Store>> open(std::unique_ptr<Files> files, const LogOptions& options);

  /// All that can be read of a damaged one. Nothing may be written to it.
  static Result<std::unique_ptr<Store>> open_damaged(std::unique_ptr<Files> files, const LogOptions& options);
  bool is_damaged() const { return is_damaged_; }

  Result<> begin();
  /// After `disk_full` it may be tried again, or rolled back.
  Result<> commit();
  void rollback();
  /// What was committed survives a loss of power.
  Result<> sync() { return log_->sync(); }
  bool in_transaction() const { return in_transaction_; }

  /// A new key of this table.
  Result<> insert(TableId table, const ring::Key& key, BytesView row);
  /// One that is there.
  Result<> update(TableId table, const ring::Key& key, BytesView row);
  /// False if there is none.
  Result<bool> erase(TableId table, const ring::Key& key);
  /// The entry of an id, of which the caller has found out that it is the right one.
  Result<> write(const Entry& entry);
  /// All keys that have these tokens.
  Result<> erase_range(TableId table, Token first, Token last);

  /// Keys of these tokens are looked up next.
  void expect(TableId table, std::span<const Token> tokens);
  /// A cold entry comes from the disk, and another thread may read meanwhile (Log::read_cold()).
  enum class Heat : std::uint8_t { warm, cold };
  /// The entry of a key. It stands in `bytes`.
  Result<std::optional<Entry>> find(TableId table, const ring::Key& key, Bytes& bytes, Heat heat = Heat::warm);
  /// The entry at a place of an index, in `bytes`.
  Result<Entry> read(const Place& place, Bytes& bytes, Heat heat = Heat::warm);
  using EntryVisitor = std::function<bool(const Entry& entry)>;
  /// All of a table in the order of tokens and keys, until `visit` returns false. It must change nothing.
  Result<> scan(TableId table, const EntryVisitor& visit) {
    return scan(table, nullptr, Token{~std::uint64_t{0}}, visit);
  }
  /// Those behind `after` and up to token `last`.
  Result<> scan(TableId table, const ring::Key& after, Token last, const EntryVisitor& visit) {
    return scan(table, &after, last, visit);
  }

  /// Saves so many slots of the indexes for the next start, from where the last call has got to.
  Result<> save_index(std::size_t slots);
  /// For the room that it takes. Harmless where nothing is being saved.
  Result<> give_up_saving();
  /// The indexes are being saved.
  bool saves_index() const { return index_writer_.has_value(); }
  /// How far that has got.
  std::uint64_t saved_slots() const { return index_writer_ ? index_writer_->saved_slots() : 0; }
  /// That were written to the log since the last saving began.
  std::uint64_t unsaved_bytes() const { return log_->written() - saved_; }
  /// Those of them that are chunks, and were written since the start.
  std::uint64_t unsaved_chunk_bytes() const { return unsaved_chunk_bytes_; }

  const Index& index(TableId table) const;
  const Indexes& indexes() const { return indexes_; }
  Log& log() { return *log_; }
  /// That entries take which have not been replaced.
  std::uint64_t live_bytes() const { return live_bytes_; }

 private:
  struct Change {
    TableId table;
    SlotId id;
    Place before;
  };
  Store() = default;

  /// Of the frame under way: where its bytes are going to be.
  Place frame_place() const { return log_->next(); }
  std::optional<SlotId> only_id(TableId table, Token token) const;
  SlotId free_id(TableId table, Token token) const;
  Result<> scan(TableId table, const ring::Key* after, Token last, const EntryVisitor& visit);
  bool is_in_frame(const Place& place) const;
  void fetch(const Index& index, SlotId first, Token last, std::size_t count);
  Result<bool> show(std::vector<Place>& places, const ring::Key* after, const EntryVisitor& visit);
  void set(TableId table, SlotId id, Place place);

  std::unique_ptr<Files> files_;
  std::optional<Log> log_;
  Indexes indexes_;
  std::optional<IndexWriter> index_writer_;
  std::uint64_t saved_{};  ///< of what the log has written
  std::uint64_t unsaved_chunk_bytes_{};
  std::uint64_t live_bytes_{};
  bool is_damaged_{};
  bool in_transaction_{};
  Bytes frame_;
  std::vector<Change> changes_;
  std::vector<Place> chunks_;  ///< in the frame: an upload is not to push small values out of the system's memory
  Bytes shown_;                ///< the entry that a scan is at
  /// Kept for their memory.
  std::pair<std::vector<SlotId>, std::vector<Place>> expected_;
};

}  // namespace starling::storage::log
