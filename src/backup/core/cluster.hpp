#pragma once

#include <cstdint>

#include "base/bytes.hpp"
#include "base/time.hpp"
#include "format/backup_formats.hpp"
#include "format/large/content.hpp"
#include "starling/backup.hpp"

namespace starling::backup {

namespace large = format::large;

/// The requests that backup and restore send, implemented by the client library and by the simulator.
/// They mean the same as in api::Backup. Callbacks run one at a time, and never inside the call.
class Cluster {
 public:
  virtual ~Cluster() = default;

  virtual void summarize(std::uint32_t partition, api::Callback<api::StoredSummaries> then) = 0;
  /// Summarizes at all replicas, and fails soon if one does not answer.
  virtual void probe(std::uint32_t partition, api::Callback<api::StoredSummaries> then) = 0;
  /// Is Backup::read_ranges(), or without ranges Backup::read().
  virtual void scan(std::uint32_t partition, const format::ScanRanges& ranges, BytesView cursor,
                    api::Callback<api::StoredPage> then) = 0;
  virtual void read(const large::Manifest& value, api::Range range, api::Callback<Bytes> then) = 0;
  virtual void get(BytesView key, api::Callback<api::StoredState> then) = 0;
  virtual void join(BytesView key, BytesView state, api::Callback<api::Written> then) = 0;
  virtual void put(BytesView key, BytesView value, BytesView context, std::uint64_t deadline, std::uint64_t request_id,
                   api::Callback<api::Written> then) = 0;
  virtual void remove(BytesView key, BytesView context, api::Callback<api::Written> then) = 0;
  virtual void close(std::uint32_t partition, const api::Backup::History& history, api::Callback<void> then) = 0;
  virtual WallTime now() const = 0;
};

}  // namespace starling::backup
