#pragma once

#include <functional>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "coordinator/part_states.hpp"
#include "coordinator/scan_page.hpp"
#include "coordinator/step.hpp"

namespace starling::coordinator {

/// Joins the replicas' pages so that they show only chosen states of atomic keys and items.
///
/// A majority's pages hold the last chosen proposal, but also any later one that may never be chosen. Equal rows prove
/// nothing, because repair copies such proposals too. So the highest proposal of a row is *disputed* unless its copies
/// record the votes of a majority, and a replica that holds it is then asked for a linearizable read. Afterwards no
/// other proposal in these rows can be chosen, so a watch may cover their dots.
class Disputes {
 public:
  struct Options {
    PartitionId partition;
    RowOrder order{};
    std::function<bool(ring::KeyKind)> is_shown{};  ///< unset: all rows are
    bool names_only{};
    bool receipts{};
    Instant until;  ///< no further read begins then, unless none has succeeded
  };

  /// `replicas`: the sender of each page, and then those that have only confirmed the first.
  Disputes(std::vector<storage::ScanAnswer> pages, std::span<const NodeId> replicas, const Options& options,
           Step& step);

  /// Returns whether reads are under way. The request's on_part_done() is called when they have ended.
  bool is_open() const { return state_->readers > 0; }
  /// Returns the joined page. It ends before the first row that is still disputed, and fails if that is the first.
  Result<storage::ScanAnswer> take_page();
  /// Returns whether the row had no proof. It then has no dots, and must not be stored.
  bool contains(const ring::Key& key) const { return state_->keys.contains(key); }

  struct Dispute {
    std::size_t row{};
    NodeId reader;
    bool is_settled{};
  };
  /// Shared with the reads.
  struct State {
    Options options;
    Epoch version;
    std::uint64_t request{};
    storage::ScanAnswer page{};
    std::set<ring::Key> keys{};
    std::vector<Dispute> disputes{};  ///< in the order of their rows
    std::size_t next{};
    std::size_t readers{};
    std::optional<Error> error{};
    std::uint64_t id{};
  };

 private:
  PartStates<State>::Handle state_;
};

/// Settles one dispute after another. Several run at once, each as a request of its own.
class DisputedRead {
 public:
  explicit DisputedRead(const Disputes::State& state) : id_(state.id) {}

  Progress begin(Step& step);
  Progress on_message(NodeId from, wire::AtomicOutcome read, Step& step);
  Progress on_peer_lost(NodeId peer, Step& step);
  void on_deadline(Step&) {}  // that of the page's request too

 private:
  Progress end(std::optional<Error> error, Step& step);

  std::uint64_t id_;
  std::size_t index_{};
  NodeId reader_;
};

}  // namespace starling::coordinator
