#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/quorum_level.hpp"
#include "base/time.hpp"
#include "causal/seen.hpp"
#include "format/backup_formats.hpp"
#include "format/key.hpp"

/// The requests of backup and restore. They carry the state of a key: an encoded causal::Object.
namespace starling::port {

/// Reads a page of one partition, including tombstones and internal keys. Answered by a BackupReply.
struct BackupScanRequest {
  PartitionId partition;
  Bytes cursor{};  ///< empty: from the start
  std::uint32_t limit{};
  QuorumLevel r{};
  std::optional<Duration> timeout{};
  /// If there are any, only these rows are read. An atomic key's state is a format::SavedRegister; a chunk has none.
  format::ScanRanges ranges{};
  bool summary{};  ///< returns BackupReply::summaries instead of rows
  /// The client reads compressed values. Otherwise it gets the originals.
  bool compressed{};
};

/// Records that a complete backup has ended. Answered by an empty BackupReply.
struct BackupFinishedRequest {
  std::uint64_t age_ms{};  ///< the time since it began
};

/// Reads the state of one key, even an absent one. Answered by a BackupReply with one item and a context.
struct BackupGetRequest {
  ring::Key key;
  QuorumLevel r{};
  std::optional<Duration> timeout{};
};

/// Joins a saved state with the replicas' state. Answered by a PutReply.
struct RestoreRequest {
  ring::Key key;
  Bytes state;
  QuorumLevel w{};
  std::optional<Duration> timeout{};
  bool compress = true;  ///< as in PutRequest
};

/// Writes one value of a saved state as a new write, unless the key still has it. Answered by a PutReply.
struct RewindRequest {
  ring::Key key;
  Bytes state;
  std::uint32_t index{};  ///< among the state's live values, from 0
  bool as_sibling{};      ///< keeps the key's current values
  QuorumLevel w{};
  std::optional<Duration> timeout{};
  std::uint64_t request_id{};
  bool compress = true;  ///< as in PutRequest
};

/// Makes the replicas of a partition adopt the dots of a restored history (backup/core/history_closing.hpp). Answered
/// by an empty BackupReply.
struct CloseHistoryRequest {
  PartitionId partition;
  causal::VersionVector clock;
  causal::Seen required{};  ///< it fails with `invalid` if no replica has one of these dots within the clock
  bool is_final{};          ///< marks the actors as closed (causal/closed_mark.hpp)
};

struct BackupReply {
  struct Item {
    Bytes key;                  ///< ring::Key::bytes
    std::vector<Bytes> states;  ///< the state in parts, to be restored in this order
    std::uint32_t live{};       ///< number of values; 0: deleted
  };
  std::vector<Item> items;
  Bytes cursor{};                     ///< of a scan; empty after the last page
  Bytes context{};                    ///< of a get: the token that replaces all its values
  std::vector<std::uint64_t> sums{};  ///< of a scan: one for each item (format/backup_formats.hpp)
  std::vector<Bytes> summaries{};     ///< storage::ScanAnswer::summary of each replica read
  bool compressed{};                  ///< the scan accepts compressed values, and the cluster writes them
  bool baselines{};                   ///< the cluster has that feature
  Bytes clock{};                      ///< a version vector of the dots that the replicas read had seen
  Bytes common{};                     ///< with summaries: one of those that each of them had seen
  Bytes issued{};                     ///< likewise: the last dot that each had issued
};

}  // namespace starling::port
