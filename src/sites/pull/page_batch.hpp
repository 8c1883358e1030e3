#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "sites/pull/large_rows.hpp"

namespace starling::sites {

/// Fails with `unsupported` if the dots are those of a fork whose writes may share their names with others.
Result<> check_fork_mark(const causal::Seen& seen, std::string_view site);

/// Takes the pages of one reply to this site's replicas.
class PageBatch {
 public:
  PageBatch(std::shared_ptr<Channel> channel, LargeRows& large_rows)
      : channel_(std::move(channel)), large_rows_(large_rows) {}

  /// Advances the partition's position by the page. After an error, the partition must be restarted.
  Result<> add(const std::shared_ptr<Partition>& partition, wire::PartitionPage page);
  /// Stores the rows and offers, and tells each partition its outcome. `then` learns whether all have succeeded.
  void store(std::function<void(bool)> then) &&;

 private:
  struct Job {
    std::shared_ptr<Partition> partition;
    std::uint64_t number{};
  };

  /// Moves the rows to `pieces_`, and returns the last piece.
  wire::PartitionRows& add_pieces(wire::PartitionPage& page);

  std::shared_ptr<Channel> channel_;
  LargeRows& large_rows_;
  std::vector<wire::PartitionRows> pieces_;
  std::vector<Job> jobs_;
};

}  // namespace starling::sites
