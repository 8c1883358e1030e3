#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "wire/site_messages.hpp"

/// What the members of one cluster ask each other for its links. A replica serves a partition only under the `version`
/// that its own ring has.
namespace starling::wire {

struct ReplicaReadReply {
  SiteReadReply found;  ///< each `resync_held` is still empty
  std::uint64_t write_stamp{};
  std::vector<PartitionDots> held{};  ///< storage::ChangedRows::held, of the pages that have it; not abbreviated
};
/// Reads one replica's share of a SiteRead, without waiting.
struct ReplicaRead {
  using Reply = ReplicaReadReply;
  std::vector<ClusterId> assumed_sites;  ///< the sink has the rows that have just come from these
  std::vector<PartitionRead> partitions{};
  std::uint32_t bytes_max{};
};

struct ReplicaHeldReply {
  causal::Seen held;
};
/// Asks for the dots of the siblings in a range of keys.
struct ReplicaHeld {
  using Reply = ReplicaHeldReply;
  PartitionId partition;
  Epoch version;
  Bytes after;  ///< empty: from the start
  Bytes last;   ///< empty: to the end
  /// A replica that has not seen all these dots refuses. They include reaped deletes, whose values it may still hold.
  causal::Seen required;
};

struct ReplicaSurveyReply {
  std::vector<PartitionDots> partitions;  ///< only those that the replica serves and has in full
};
/// Asks for a replica's `seen`, abbreviated.
struct ReplicaSurvey {
  using Reply = ReplicaSurveyReply;
  struct Partition {
    PartitionId partition;
    Epoch version;
    /// If set, the actors that it covers are left out, and gaps are closed instead of abbreviated.
    std::optional<causal::Seen> known{};
  };
  std::vector<Partition> partitions;
};

struct ReplicaApplyReply {
  struct Partition {
    PartitionId partition;
    std::optional<Error> error{};
    causal::Seen lacking{};  ///< the offer's relayed dots that the replica has not seen
    Bytes error_key{};       ///< as in PartitionPage
  };
  std::vector<Partition> partitions;  ///< in the order of the request
};
/// Is answered when the rows are durable.
struct ReplicaApply {
  using Reply = ReplicaApplyReply;
  struct Partition {
    Epoch version;
    PartitionRows page;
  };
  ClusterId source;
  std::vector<Partition> partitions{};
};

/// These two update a replica's port::SiteProgress.
struct ConsumerConfirmed {
  using Reply = Acknowledged;
  std::string consumer;
  std::vector<Confirmation> confirmations;
  std::optional<Bytes> bucket{};  ///< set if the consumer is limited to buckets
};
struct LinkDelivered {
  using Reply = Acknowledged;
  struct Partition {
    PartitionId partition;
    std::uint64_t time_ms{};
    std::vector<Delivery> upstream{};  ///< of the source's sources, and theirs
  };
  ClusterId source;
  std::vector<Partition> partitions;
  std::optional<Neighbours> neighbours{};  ///< of the last SiteCheckpointReply
};

/// Is answered once the node's write stamp differs, or after `wait`.
struct AwaitWrite {
  using Reply = Acknowledged;
  std::uint64_t stamp{};
  Duration wait{};
  bool registers_only{};  ///< only 0.6.0 heeds it
};

}  // namespace starling::wire
