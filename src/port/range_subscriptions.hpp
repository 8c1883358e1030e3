#pragma once

#include <functional>
#include <map>
#include <set>
#include <tuple>

#include "base/time.hpp"
#include "format/item.hpp"
#include "wire/messages.hpp"

namespace starling::port {

/// The nodes that a replica tells of the next write to a range of items. A subscription outlasts the longest watch.
///
/// All sort keys of a range begin with its *stem*, the common prefix of its bounds. So a write looks only at the ranges
/// whose stems are prefixes of its key.
class RangeSubscriptions {
 public:
  using Tell = std::function<void(NodeId, wire::ItemsChanged)>;

  void add(const ring::ItemRange& range, NodeId node, Instant now);
  /// Tells the subscribers of the ranges that contain the item, and forgets them.
  ///
  /// After thousands of writes it tells those of the collection's other ranges too. Their watches then advance their
  /// positions while the replica still remembers the writes since.
  void notify(BytesView item, const Tell& tell);

 private:
  struct Subscription {
    ring::ItemRange range;
    Instant added;
  };
  struct Collection {
    std::map<std::tuple<Bytes, std::uint64_t, NodeId>, Subscription> by_stem;  ///< and by the range's id
    std::set<std::size_t> stem_lengths;
    bool written{};
  };

  void notify_written(const Tell& tell);

  std::map<Bytes, Collection, std::less<>> collections_;
  std::size_t written_bytes_{};
  Instant swept_;
};

}  // namespace starling::port
