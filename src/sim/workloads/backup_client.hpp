#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "backup/core/key_restore.hpp"
#include "backup/core/row_index.hpp"
#include "gateway/operation/operation.hpp"

namespace starling::sim {

/// Sends the requests of backup and restore to a gateway's entry point, in place of the client library.
class BackupClient final : public backup::Cluster {
 public:
  using Submit = std::function<void(gateway::Operation, std::function<void(gateway::Outcome)>)>;
  BackupClient(Submit submit, std::function<WallTime()> clock) : submit_(std::move(submit)), clock_(std::move(clock)) {}

  void summarize(std::uint32_t partition, api::Callback<api::StoredSummaries> then) override;
  void probe(std::uint32_t partition, api::Callback<api::StoredSummaries> then) override;
  void scan(std::uint32_t partition, const format::ScanRanges& ranges, BytesView cursor,
            api::Callback<api::StoredPage> then) override;
  void read(const format::large::Manifest& value, api::Range range, api::Callback<Bytes> then) override;
  void get(BytesView key, api::Callback<api::StoredState> then) override;
  void join(BytesView key, BytesView state, api::Callback<api::Written> then) override;
  void put(BytesView key, BytesView value, BytesView context, std::uint64_t deadline, std::uint64_t request_id,
           api::Callback<api::Written> then) override;
  void remove(BytesView key, BytesView context, api::Callback<api::Written> then) override;
  void close(std::uint32_t partition, const api::Backup::History& history, api::Callback<void> then) override;
  WallTime now() const override { return clock_(); }

 private:
  template <class Reply, class T>
  void request(std::string_view method, gateway::Action action, api::Callback<T> then);

  Submit submit_;
  std::function<WallTime()> clock_;
};

/// Keeps the records of backups in place of files.
struct MemoryBackup {
  /// With a base it takes an incremental backup, and in the end holds the keys of the whole chain.
  explicit MemoryBackup(std::shared_ptr<const MemoryBackup> older = {});

  std::shared_ptr<const MemoryBackup> base;  ///< until the index has arrived
  backup::RowIndex index;
  std::optional<causal::VersionVector> clock;
  std::vector<backup::Record> chunks;
  backup::Catalog catalog;
  std::vector<backup::SavedKey> keys;
  std::vector<Bytes> unreadable;  ///< keys that `verify` would name
  const backup::RecordSource source = [this](const backup::Location& at) { return chunks.at(at.offset); };

  void add(const std::vector<backup::Record>& block);

 private:
  void inherit();
};

}  // namespace starling::sim
