#pragma once

#include "base/error.hpp"
#include "base/hash.hpp"
#include "causal/seen.hpp"
#include "ring/item.hpp"

namespace starling::coordinator {

/// How far a consumer has followed a range of items. It consists of dots, which mean the same on every replica.
///
/// A *pass* goes over the range once, a page at a time, and delivers the items that have dots outside `covered`. A
/// replica that has seen a dot holds that write or its successor. So the pass has delivered every dot that, for each of
/// its pages, one of the replicas read had seen.
struct WatchPosition {
  causal::Seen covered{};  ///< each write of the range with one of these dots has been delivered, or replaced
  Bytes reached{};         ///< the last sort key of the unfinished pass; empty between passes
  causal::Seen passed{};   ///< like `covered`, for the range up to `reached`
  bool first_pass = true;  ///< the consumer knows no item beyond `reached`, so it need not hear of deletes

  /// Records a page that has delivered these dots, up to a sort key. An empty one ends the pass.
  void advance(BytesView sort_key, const causal::Seen& delivered);
  friend bool operator==(const WatchPosition&, const WatchPosition&) = default;
};

/// Returns the bytes that a client carries, bound to the range by a MAC.
Bytes encode(const WatchPosition& position, const ring::ItemRange& range, const Secret& secret);
/// Empty bytes are the start. Fails with `invalid` for the position of another range or cluster.
Result<WatchPosition> decode_position(BytesView bytes, const ring::ItemRange& range, const Secret& secret);

}  // namespace starling::coordinator
