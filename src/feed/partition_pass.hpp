#pragma once

#include <optional>
#include <vector>

#include "feed/name_round.hpp"
#include "feed/position.hpp"

namespace starling::feed {

/// The changed keys that a majority has named, which are still to be read.
struct NamedPage {
  /// Leaves all but the first `count` keys to the next page.
  void shorten(std::size_t count);

  std::vector<ring::Key> keys{};
  ring::Key reached{};     ///< empty: the end of the partition
  causal::Seen seen{};     ///< the page names each key in its range that has one of these dots, unless that is covered
  PartitionNames names{};  ///< without their keys
};

/// Advances one partition's position, page by page, until a pass has ended.
///
/// A page takes two rounds, as in coordinator::ChangesRequest: a majority names the changed keys, and the same replicas
/// are then read.
class PartitionPass {
 public:
  PartitionPass(PartitionId partition, WatchPosition from) : id(partition), position(std::move(from)) {}

  wire::NameSearch search(std::uint32_t names_max, const ring::Ring& ring) const;
  /// Checks the position against the answers to search(). Returns false and sets `error` if it cannot advance.
  bool check(const PartitionNames& names, const port::View& view);

  /// Ends the pass without a search (ReplicaReports::is_unchanged()).
  void end_unchanged();
  /// Skips the writes that a majority has.
  void skip_to_now(const PartitionNames& names);
  /// Begins the first pass without delivering a key. Every later delete is then delivered by the second.
  void open(const PartitionNames& names);

  /// Joins the answers. Returns nothing if there is no key to read, and then advances the position.
  std::optional<NamedPage> take_names(PartitionNames names);
  port::StatesRequest states_request(const NamedPage& page) const;
  /// Adds the states to `changes`, and advances the position. `all_deletes` is as in ReadOptions.
  void take_states(NamedPage page, port::StatesReply read, bool all_deletes);

  bool is_over() const { return has_ended_ || error; }
  /// Returns whether the reader has every write that was done before this object was made.
  bool is_current() const { return is_current_; }
  /// Returns whether the next page may well be full.
  bool has_backlog() const { return position.first_pass || !position.reached.empty(); }

  PartitionId id;
  WatchPosition position;
  std::vector<port::KeyState> changes;
  std::optional<Error> error;
  bool was_first_pass = position.first_pass;
  bool was_new = position.is_new();
  bool has_advanced{};
  bool was_searched{};  ///< otherwise `position` is as it was

 private:
  Bytes last_key() const;
  void advance(const NamedPage& page);

  bool began_here_ = position.reached.empty();
  bool has_ended_{};
  bool is_current_{};
};

}  // namespace starling::feed
