#pragma once

#include <atomic>
#include <utility>

#include "backup/core/cluster.hpp"
#include "backup/environment.hpp"

namespace starling::backup {

/// Sends the requests of backup and restore through the client library.
class ClientCluster : public Cluster {
 public:
  ClientCluster(const Environment& environment, std::uint32_t partitions)
      : environment_(environment), backup_(environment.client, partitions) {}
  ClientCluster(const Environment& environment, api::Backup backup) : environment_(environment), backup_(backup) {}

  void summarize(std::uint32_t partition, api::Callback<api::StoredSummaries> then) override {
    backup_.read_summaries(partition, scan_options(), std::move(then));
  }
  void probe(std::uint32_t partition, api::Callback<api::StoredSummaries> then) override {
    // After a failure, the other partitions do not wait for that replica again.
    const api::ReadOptions options{.r = probe_has_failed_ ? api::Level() : api::Level::all(), .timeout = 1s};
    backup_.read_summaries(partition, options,
                           [this, then = std::move(then)](api::Result<api::StoredSummaries> read) mutable {
                             if (!read) probe_has_failed_ = true;
                             then(std::move(read));
                           });
  }
  void scan(std::uint32_t partition, const format::ScanRanges& ranges, BytesView cursor,
            api::Callback<api::StoredPage> then) override {
    if (ranges.empty()) return backup_.read(partition, cursor, scan_options(), std::move(then));
    backup_.read_ranges(partition, format::encode_ranges(ranges), cursor, scan_options(), std::move(then));
  }
  void read(const large::Manifest& value, api::Range range, api::Callback<Bytes> then) override {
    backup_.read_range(encode(value), range, environment_.timeout, std::move(then));
  }
  void get(BytesView key, api::Callback<api::StoredState> then) override {
    backup_.get(key, environment_.read_options(), std::move(then));
  }
  void join(BytesView key, BytesView state, api::Callback<api::Written> then) override {
    backup_.write(key, state, environment_.write_options(), std::move(then));
  }
  void put(BytesView key, BytesView value, BytesView context, std::uint64_t deadline, std::uint64_t request_id,
           api::Callback<api::Written> then) override {
    api::WriteOptions options = environment_.write_options({}, Bytes(context), deadline);
    options.request_id = request_id;
    backup_.put(key, value, options, std::move(then));
  }
  void remove(BytesView key, BytesView context, api::Callback<api::Written> then) override {
    backup_.remove(key, environment_.write_options({}, Bytes(context)), std::move(then));
  }
  void close(std::uint32_t partition, const api::Backup::History& history, api::Callback<void> then) override {
    backup_.close(partition, history, environment_.timeout, std::move(then));
  }
  WallTime now() const override { return {environment_.now_ms()}; }

 private:
  api::ReadOptions scan_options() const { return {.r = environment_.save_level(), .timeout = environment_.timeout}; }

  const Environment& environment_;
  api::Backup backup_;
  std::atomic<bool> probe_has_failed_{};
};

}  // namespace starling::backup
