#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "base/value_type.hpp"
#include "causal/seen.hpp"
#include "format/key.hpp"
#include "port/every_bucket.hpp"
#include "ring/policy.hpp"

/// The requests of the change feed (part of port/client.hpp).
namespace starling::port {

/// The partitions that one of several workers reads: those whose number leaves `worker` when divided by `workers`.
struct FeedShare {
  std::uint32_t worker{};
  std::uint32_t workers = 1;

  bool includes(const FeedShare& other) const {
    return other.workers % workers == 0 && other.worker % workers == worker;
  }
  /// Returns the number of its partitions, among so many.
  std::size_t size(std::uint32_t partitions) const { return (partitions + workers - 1 - worker) / workers; }
  PartitionId partition(std::size_t index) const { return {static_cast<std::uint16_t>(worker + index * workers)}; }
  std::size_t index_of(PartitionId partition) const { return partition.value / workers; }
  friend auto operator<=>(const FeedShare&, const FeedShare&) = default;
};

/// Waits until keys or items have writes that `position` does not cover, and returns their present states.
struct FeedRequest {
  Bytes position{};  ///< empty: covers nothing
  Bytes bucket{every_bucket};
  std::string consumer{};  ///< a named reader, which confirms `position`
  bool from_now{};         ///< returns at once, with no changes and a position that covers all done writes
  bool names_only{};
  std::uint32_t limit{};              ///< 0: as many as a page holds
  std::optional<Duration> timeout{};  ///< of the wait
  std::optional<ring::Requester> requester{};
  Bytes position_token{};  ///< FeedReply::token of the last reply, in place of `position`
  FeedShare share{};
};

/// The message of the `overloaded` for a reader whose user or consumer has too many requests waiting.
inline constexpr std::string_view feed_share_exceeded =
    "this node serves 256 requests of the feed already, and your readers have their share of them: ask another node, "
    "or use fewer readers";

/// A key of any kind as a client sees it. Most members are those of ScanReply::Item.
struct KeyState {
  ring::Key key;
  bool deleted{};
  bool expired{};  ///< with `deleted`, if the row still shows that
  std::vector<Bytes> values{};
  Bytes context{};
  std::vector<std::uint64_t> ttls_ms{};
  std::vector<std::uint64_t> deadlines{};
  std::uint64_t version{};
  ValueType type{};
  bool has_conflict{};  ///< it stores several values, so the rule of its bucket decides which of them show
  Bytes receipts{};     ///< of a register, if they were asked for
};

struct FeedReply {
  std::vector<KeyState> changes;
  Bytes position;
  bool more{};     ///< the reader has not caught up
  bool appends{};  ///< `position` is to be appended to the one for which the request's token stood
  Bytes token{};   ///< stands for the position in the next request to this node; may be empty
};

/// Reads keys of one partition at a majority, and tells which writes the result reflects. Only the core asks this.
struct StatesRequest {
  std::vector<ring::Key> keys;   ///< ascending; at least one, and at most format::scan_ranges_max
  std::vector<NodeId> replicas;  ///< are asked before the others
  ring::Key after{};             ///< unless empty, precedes the keys; no row up to it counts towards `bytes_max`
  std::uint32_t bytes_max{};
  bool names_only{};
  bool receipts{};
};

struct StatesReply {
  std::vector<KeyState> states;     ///< of the first keys, as many as fit
  ring::Key complete_to{};          ///< if some are left out: they follow this key
  std::vector<NodeId> replicas{};   ///< have been read
  causal::VersionVector base{};     ///< they have seen at least these dots
  std::vector<causal::Dot> dots{};  ///< of the siblings in these states
  // These two are set only in a linked cluster.
  std::vector<causal::Dot> unsettled{};  ///< of the plain values in these states that one of the replicas lacks
  std::uint64_t version_max{};           ///< of the registers that were read, including the deleted ones
};

}  // namespace starling::port
