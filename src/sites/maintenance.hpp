#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "sites/commands/deferred_resumes.hpp"
#include "sites/local/local_site.hpp"

namespace starling::sites {

/// Does the periodic work that a linked site needs only once, at the puller of its first partition:
///
/// - It reopens the buckets that were stopped for a move, if the other site has not taken them in time.
/// - It closes a suspended consumer that has fallen silent, so that new values can expire without it.
/// - It compares the sites for the resumes that wait for that.
/// - It looks for discarded writes, of which the status warns.
class Maintenance {
 public:
  Maintenance(LocalSite& local, const homes::Service& homes)
      : local_(local), runner_(local.runner()), resumes_(local, homes) {}

  /// Call it about once a second.
  void poll();
  bool has_discarded() const { return has_discarded_; }

 private:
  /// Measures for how long a value has not changed.
  struct Unchanged {
    std::uint64_t value{};
    Instant since;
  };

  /// Returns true once per period in which the subject has kept its value.
  bool is_stuck(const std::string& subject, std::uint64_t value, Duration period);
  void undo_move();
  void close_consumers();
  void look_for_discarded();

  LocalSite& local_;
  Runner& runner_;
  DeferredResumes resumes_;
  std::map<std::string, Unchanged> watched_, watched_before_;  ///< in this poll and the last
  std::map<std::string, std::uint32_t> closings_;              ///< of each consumer, during its present suspension
  Instant next_search_;
  bool is_searching_{};
  bool has_discarded_{};
};

}  // namespace starling::sites
