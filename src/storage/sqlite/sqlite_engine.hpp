#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>

#include "storage/engine.hpp"

namespace starling::storage {

struct SqliteOptions {
  std::filesystem::path directory;
  std::string file = "starling.db";
  Durability durability = Durability::full;
  std::uint64_t cache_bytes = 256ULL << 20;
  /// Beyond so many bytes in the log a checkpoint begins. Rarer is cheaper.
  std::uint64_t checkpoint_bytes = 32ULL << 20;
  std::uint64_t file_bytes_max{};  ///< 0: as large as the disk; tests fill a small one
  std::uint64_t reserve_bytes{};   ///< held on the disk for what makes room when it is full; 0: none
  /// On a thread and a connection of their own; else one connection has the file, and checkpoints hold it up.
  bool checkpoints_beside = true;
  std::string vfs;  ///< SQLite's name of the file system layer; empty: the system's. Others are for one connection
};

/// One SQLite file that nobody else has open, one connection that reads and writes, a write-ahead log.
class SqliteEngine final : public Engine {
 public:
  /// Creates the directory and the file where they are missing. A refusal is a sentence that names
  /// the file and says what to do.
  static Result<std::unique_ptr<SqliteEngine>> open(const SqliteOptions& options);
  ~SqliteEngine() override;

  Result<> begin() override;
  Result<> begin_on_reserve() override;
  Result<> commit() override;
  void rollback() override;

  Result<bool> get(const ring::Key& key, Bytes& row) override;
  Result<> insert(const ring::Key& key, BytesView row) override;
  Result<> update(const ring::Key& key, BytesView row) override;
  Result<> insert_all(std::span<const NewRow> rows) override;
  Result<> erase(const ring::Key& key) override;
  Result<> erase_range(Token first, Token last) override;
  Result<> scan(const ring::Key& after, Token last, const RowVisitor& visit) override;
  Result<> scan_beginning(const RowFilter& filter, const ring::Key& after, Token last,
                          const RowVisitor& visit) override;
  Result<> scan_items(const ring::ItemRange& range, const RowFilter& filter, const RowVisitor& visit) override;
  Result<const BucketIndex*> buckets() const override;

  Result<States> load_states() override;
  Result<States> load_spare_states() override;
  LastWrite last_write() const override;
  Result<> save_states(std::span<const StateRow> states) override;
  Result<bool> save_hint(const Hint& hint) override;
  Result<> save_payload(const Hint& hint, BytesView payload) override;
  Result<bool> get_payload(const Hint& hint, Bytes& payload) override;
  Result<bool> erase_hint(const Hint& hint) override;
  Result<> scan_hints(NodeId target, const ring::Key& after, const HintVisitor& visit) override;
  Result<std::vector<HintCount>> count_hints() override;
  Result<std::vector<Record>> load_records() override;
  Result<std::vector<Record>> load_essential_records() override;
  Result<> save_record(const std::string& name, BytesView bytes) override;

  Result<> look_for_room() override;
  Result<> maintain(Pace pace) override;
  Result<EraseFilesAnswer> erase_files(const EraseFiles& erase) override;
  /// Returns whether the file may hold deleted data that erase_files() does not reach, and a copy would not.
  bool needs_rewrite() const;
  /// Writes such a copy into a new file, and does not sync it.
  Result<> copy_to(const SqliteOptions& copy);
  Result<> check() override;
  Result<> check_files() override;
  EngineStats stats() const override;

 private:

  struct State;
  explicit SqliteEngine(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};

}  // namespace starling::storage
