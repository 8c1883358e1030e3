#pragma once

#include <optional>
#include <vector>

#include "base/byte_stream.hpp"
#include "base/error.hpp"
#include "base/hash.hpp"
#include "base/time.hpp"
#include "causal/codec.hpp"
#include "causal/seen.hpp"
#include "format/item.hpp"

namespace starling::coordinator {

/// How far a consumer has followed a range of items, or a partition in the change feed. It consists of dots, which mean
/// the same on every replica.
///
/// A *pass* goes over the range once, a page at a time, and delivers the items that have dots outside `covered`. A
/// replica that has seen a dot holds that write or its successor. So the pass has delivered every dot that, for each of
/// its pages, one of the replicas read had seen.
struct WatchPosition {
  /// What can change the items without a write.
  struct History {
    LineageId lineage{};
    bool latest_wins{};  ///< the bucket's rule for conflicts
    Epoch version{};     ///< of the partition, when its replicas last had all of `known`
    friend bool operator==(const History&, const History&) = default;
  };

  causal::Seen covered{};  ///< each write of the range with one of these dots has been delivered, or replaced
  Bytes reached{};         ///< the last sort key of the unfinished pass; empty between passes
  causal::Seen passed{};   ///< like `covered`, for the range up to `reached`
  bool first_pass = true;  ///< the consumer knows no item beyond `reached`, so it need not hear of deletes
  /// Unset until the upgrade from 0.5.0 is finished. Such a position has that release's form, which ends here.
  std::optional<History> history{};
  causal::Seen known{};      ///< all that the consumer may have heard of. If one is lost, its copy may be wrong
  bool is_behind{};          ///< the consumer was told of more, and waits to hear that it has caught up
  WallTime missing_since{};  ///< no read has found all of `known` since then; 0: the last one has
  /// In a linked cluster, the delivered values that one of the replicas read has lacked, until a later read finds them
  /// at all of its replicas. If their only replica is lost, a resync can delete them without leaving a tombstone.
  causal::Seen unsettled{};

  /// What the replicas have answered to a search for changes.
  struct Findings {
    History history;
    WallTime time;
    bool holds_known{};         ///< together they have all of `known`
    bool heard_all{};           ///< every replica has answered
    bool lacks_deletes{};       ///< none of those that are read can name all deletes outside `covered`
    bool holds_unsettled{};     ///< each of those has all of `unsettled`
    bool keeps_history = true;  ///< false while positions must have the form of 0.5.0
  };

  bool is_new() const { return first_pass && reached.empty(); }
  /// Returns the cause if the consumer's copy can no longer be brought up to date. Records the present history.
  std::optional<std::string_view> check(const Findings& found);
  /// Leaves out what may be a reference (causal/abbreviation.hpp).
  void add_known(const causal::Seen& dots);
  /// Records the dot of a delivered sibling if add_known() may have taken it for a reference.
  void add_delivered(causal::Dot dot);
  void add_unsettled(const std::vector<causal::Dot>& dots);
  /// Records a page that has delivered these dots, up to a sort key. An empty one ends the pass.
  void advance(BytesView sort_key, const causal::Seen& delivered);
  friend bool operator==(const WatchPosition&, const WatchPosition&) = default;
};

/// Appends the position, which nothing protects.
void write_position(ByteWriter& out, const WatchPosition& position);
/// As in port::View.
struct KnownBaselines {
  const causal::Baselines* baselines{};
  bool are_all{};
};
/// Decodes all of `bytes`, which write_position() has made. For an unknown baseline it fails with `not_ready`, or with
/// `position_expired` and only the cause.
Result<WatchPosition> read_position(BytesView bytes, const KnownBaselines& known);

/// Returns the bytes that a client carries, bound to the range by a MAC.
Bytes encode(const WatchPosition& position, const ring::ItemRange& range, const Secret& secret);
/// Empty bytes are the start. Fails with `invalid` for the position of another range or cluster.
Result<WatchPosition> decode_position(BytesView bytes, const ring::ItemRange& range, const Secret& secret,
                                      const KnownBaselines& known = {});
/// Returns the error that tells a consumer to start again.
Error position_expired(std::string_view cause);
inline constexpr std::string_view item_kind_changed = "the bucket has changed between plain and atomic items";

}  // namespace starling::coordinator
