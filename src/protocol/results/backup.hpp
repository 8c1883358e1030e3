#pragma once

#include "protocol/results/field.hpp"

/// The results of a backup's reads.
namespace starling::protocol::results {

/// An array of a stored key, the parts of its state, and its number of values.
struct StoredKey {};

/// A page of a partition.
struct StoredPage : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("items", Array<StoredKey>, always, "0.2.0", from.items, to.items,
          "The keys, including deleted and internal ones");
    FIELD("cursor", Opaque, always, "0.2.0", from.cursor, to.cursor, "For the next page; empty after the last");
    FIELD("compressed", Flag, unless_empty, "0.5.0", from.compressed, to.compressed,
          "The states may have compressed values");
    FIELD("baselines", Flag, unless_empty, "0.7.0", from.baselines, to.baselines,
          "The upgrade to 0.7.0 is finished, so a backup may have format 8");
    FIELD("sums", Array<Hash>, unless_empty, "0.5.0", from.sums, to.sums, "A hash of each item");
    FIELD("clock", Opaque, unless_empty, "0.7.0", from.clock, to.clock,
          "The writes that the replicas had seen when they were read");
  }
};

/// The stored state of one key.
struct StoredState : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("states", Array<Opaque>, always, "0.3.0", from.states, to.states,
          "The parts of the state, to be restored in this order");
    FIELD("context", Opaque, always, "0.3.0", from.context, to.context,
          "A write with this context replaces all the key's values");
  }
};

/// The hashes of a partition.
struct Summaries : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("summaries", Array<Opaque>, always, "0.5.0", from.summaries, to.summaries,
          "One for each replica that was read");
    FIELD("clock", Opaque, unless_empty, "0.7.0", from.clock, to.clock,
          "The writes that the replicas had seen when they were read");
    FIELD("common", Opaque, unless_empty, "0.7.0", from.common, to.common, "The writes that each of them had seen");
    FIELD("issued", Opaque, unless_empty, "0.7.0", from.issued, to.issued, "The last write that each had issued");
  }
};

}  // namespace starling::protocol::results
