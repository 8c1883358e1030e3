#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "sites/homes/service.hpp"
#include "sites/pull/channel.hpp"
#include "sites/pull/extensions.hpp"
#include "sites/pull/partition.hpp"

namespace starling::sites {

/// Finds out up to which time of the source a link has delivered its partitions, and confirms their dots to the source.
///
/// The reads alone cannot tell: they ask one replica, which may be behind. A checkpoint compares majorities.
class Checkpoints : public std::enable_shared_from_this<Checkpoints> {
 public:
  Checkpoints(std::shared_ptr<Channel> channel, std::shared_ptr<const Partitions> partitions,
              const homes::Service& homes);

  /// Begins a round, unless one is under way. Call it about once a second.
  void advance();

  /// Returns how far each partition has come, copies of atomic keys included. The results have no dots, and
  /// their moments are this node's.
  std::vector<wire::Confirmation> progress() const;
  /// Returns the source's present time as this node estimates it.
  std::uint64_t source_time_ms(const port::View& view) const;
  /// Returns why the rounds fail, unless that may still be a passing fault.
  std::optional<Error> problem(Instant now) const;
  /// Returns whether a round has succeeded in the last seconds.
  bool is_connected(Instant now) const;

 private:
  void on_surveyed(const std::vector<Surveyed>& surveyed);
  void on_reply(Instant sent, std::size_t asked, Result<wire::SiteCheckpointReply> reply);
  /// Returns the request that confirms these dots.
  wire::SiteCheckpoint request_for(std::map<PartitionId, causal::Seen> confirmed) const;
  void deliver(Partition& partition, const Checkpoint& checkpoint);
  void publish_deliveries();
  /// Acts on a target that should have been reached by now.
  void chase(Partition& partition, std::vector<wire::PartitionRows>& offers) const;

  std::shared_ptr<Channel> channel_;
  Runner& runner_;
  std::shared_ptr<const Partitions> partitions_;
  const homes::Service& homes_;
  std::shared_ptr<ExtensionFinder> extensions_ = std::make_shared<ExtensionFinder>(channel_, partitions_);

  bool is_running_{};
  std::map<PartitionId, wire::LinkDelivered::Partition> unpublished_;
  std::uint64_t source_ms_{};  ///< of the last reply
  Instant source_asked_at_;
  std::optional<wire::Neighbours> neighbours_;  ///< likewise
  std::optional<Error> failure_;                ///< of the last round
  Instant succeeded_at_;
};

}  // namespace starling::sites
