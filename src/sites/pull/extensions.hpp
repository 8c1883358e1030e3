#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "sites/pull/channel.hpp"
#include "sites/pull/partition.hpp"

namespace starling::sites {

/// Keeps the source of a link from expiring a value that was extended at a site from which it does not pull.
///
/// The puller notes what it knows of its site's other consumers, and reports that once the touches which it had by then
/// are accounted for. A source that pulls from this site gets them in time. For any other, the puller reads the changed
/// rows of its own replica, and names the touched values.
class ExtensionFinder : public std::enable_shared_from_this<ExtensionFinder> {
 public:
  ExtensionFinder(std::shared_ptr<Channel> channel, std::shared_ptr<const Partitions> partitions)
      : channel_(std::move(channel)), runner_(channel_->local().runner()), partitions_(std::move(partitions)) {}

  /// Call these before and after each survey of the site's replicas.
  void prepare();
  void advance(const std::vector<Surveyed>& surveyed);
  /// Returns wire::Confirmation::extensions.
  std::vector<wire::Extensions> report(PartitionId partition) const;

 private:
  /// What this node knew at one time.
  struct Snapshot {
    std::uint64_t time_ms{};
    std::vector<wire::Extensions> others{};
    std::optional<causal::Seen> dots{};  ///< local_dots() of the next survey
  };
  struct Pass {
    causal::Seen own;  ///< the replica's dots at its start
    bool reads_all{};  ///< also the rows that links have changed, since those may have lost a listed value
    ring::Key after{};
  };
  /// Here the deadline for "never" is UINT64_MAX.
  struct Search {
    Snapshot reported{};
    std::optional<Snapshot> pending{};
    causal::Seen searched{};  ///< `own` of the last pass
    std::optional<Pass> pass{};
    std::map<std::uint64_t, std::uint64_t> deadlines{};  ///< by wire::value_hash()
    // These sum up the values that are not in that map.
    std::uint64_t written_ms{};
    std::uint64_t written_deadline{};
    std::uint64_t own_deadline{};
  };

  const ring::Sites& sites() const { return runner_.ring().policy().sites; }
  /// Returns the source as a consumer of this site, or null.
  const ring::Consumer* way_back() const { return sites().find_consumer(channel_->source()); }
  std::vector<wire::Extensions> of_other_sites(PartitionId partition) const;
  /// Returns whether the source may lack the actor's touches.
  bool is_local(ActorId actor) const;
  causal::Seen local_dots(const causal::Seen& dots) const;
  /// Returns whether that holds by the clocks of both sites.
  bool has_passed(PartitionId partition, std::uint64_t deadline) const;
  void read();
  void on_read(const std::vector<PartitionId>& asked, const Result<storage::ReadChangesAnswer>& answer);
  void note(const storage::UnseenRow& row, Search& search) const;

  std::shared_ptr<Channel> channel_;
  Runner& runner_;
  std::shared_ptr<const Partitions> partitions_;
  std::map<PartitionId, Search> searches_;
  bool is_reading_{};
};

}  // namespace starling::sites
