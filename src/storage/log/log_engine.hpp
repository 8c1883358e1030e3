#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "storage/engine.hpp"
#include "storage/log/files.hpp"

namespace starling::storage {

struct LogEngineOptions {
  Durability durability = Durability::full;
  std::uint64_t segment_bytes = 16ULL << 20;  ///< approximate size of a log file
  std::uint64_t cache_bytes = 256ULL << 20;   ///< memory for cached segments
  std::size_t open_files_max = 256;           ///< segment files kept open
  std::uint64_t reserve_bytes{};              ///< disk space reserved for deletes and compaction; 0: none
  std::uint64_t seed{};                       ///< random, and secret from clients
  std::uint64_t memory_bytes{};               ///< for the index and the cache together; 0: unlimited
};

/// An append-only log with an in-memory index (docs/internals/storage.md).
class LogEngine final : public Engine {
 public:
  static Result<std::unique_ptr<LogEngine>> open(std::unique_ptr<log::Files> files, const LogEngineOptions& options);
  ~LogEngine() override;

  Result<> begin() override;
  Result<> begin_on_reserve() override;
  bool is_reserve_low() override;
  Result<> commit() override;
  Result<> commit_unsynced() override;
  Result<> sync() override;
  void rollback() override;
  void wait_by(const WaitForDisk& wait) override;
  void read_by(const StartReads& start) override;
  void defer_reads(AwaitedReads* awaited) override;
  Result<> prefetch(std::span<const Token> tokens) override;

  void expect(std::span<const Token> tokens) override;
  Result<bool> get(const ring::Key& key, Bytes& row) override;
  Result<std::optional<BytesView>> view(const ring::Key& key, Bytes& buffer) override;
  Result<std::optional<BytesView>> view_or_outline(const ring::Key& key, Bytes& buffer,
                                                   const OutlineTest& suffices) override;
  Result<> insert(const ring::Key& key, BytesView row) override;
  Result<> update(const ring::Key& key, BytesView row) override;
  Result<> write_row(const ring::Key& key, const causal::Object& stripped, bool exists) override;
  Result<> insert_all(std::span<const NewRow> rows) override;
  Result<> erase(const ring::Key& key) override;
  Result<> erase_range(Token first, Token last) override;
  Result<> scan(const ring::Key& after, Token last, const RowVisitor& visit) override;
  Result<> scan_beginning(const RowFilter& filter, const ring::Key& after, Token last,
                          const RowVisitor& visit) override;
  Result<> scan_items(const ring::ItemRange& range, const RowFilter& filter, const RowVisitor& visit) override;
  bool has_summaries() const override { return true; }
  void scan_summaries(Token first, Token last, const SummaryVisitor& visit) const override;
  Result<const BucketIndex*> buckets() const override;

  Result<States> load_states() override;
  Result<> save_states(std::span<const StateRow> states) override;
  Result<bool> save_hint(const Hint& hint) override;
  Result<> save_payload(const Hint& hint, BytesView payload) override;
  Result<bool> get_payload(const Hint& hint, Bytes& payload) override;
  Result<bool> erase_hint(const Hint& hint) override;
  Result<> scan_hints(NodeId target, const ring::Key& after, const HintVisitor& visit) override;
  Result<std::vector<HintCount>> count_hints() override;
  Result<std::vector<Record>> load_records() override;
  Result<> save_record(const std::string& name, BytesView bytes) override;

  Result<> look_for_room() override;
  Result<> maintain(Pace pace) override;
  bool has_chores() const override;
  std::uint64_t file_position() const override;
  Result<EraseFilesAnswer> erase_files(const EraseFiles& erase) override;
  LastWrite last_write() const override;
  Result<> check() override;
  Result<> check_files() override;
  EngineStats stats() const override;
  IndexUsage index_usage() const override;
  void set_index_capacity(std::uint64_t entries) override;

 private:
  struct State;
  explicit LogEngine(std::unique_ptr<State> state);
  Result<> update_manifest(Pace pace);

  std::unique_ptr<State> state_;
};

}  // namespace starling::storage
