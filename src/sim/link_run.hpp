#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "sim/dump.hpp"
#include "sim/faults/site_faults.hpp"
#include "sim/sites_setting.hpp"
#include "sim/workloads/home_clients.hpp"

namespace starling::sim {

/// The part of a trial between its sites: an operator who adds links and waits for them, their faults, and what is
/// demanded of them once the faults are over. Call the methods in their order.
class LinkRun {
 public:
  /// The clusters must be founded. Links them, unless the setting leaves that for later.
  LinkRun(SitesSetting setting, LinkedWorlds& worlds, std::vector<Violation>& violations);

  std::vector<Fault> draw_faults(Duration length) { return draw_site_faults(random_, worlds_, terrain(), length); }
  std::optional<Fault> build_fault(const FaultSpec& spec) { return build_site_fault(spec, worlds_, terrain()); }
  void start(Instant until);
  /// Completes or takes back what the operator began. Each site must have recovered. Returns false after a violation.
  bool resume();
  /// Waits until all writes have crossed and the sites agree. Returns what their replicas then hold.
  Dump exchange(const std::set<std::size_t>& keys);
  /// Demands that no suspension is left, that there is one home and its copies equal it, and that `link verify` finds
  /// no difference.
  void verify();
  /// Applies the rules for homes. Returns the story of the first violation. `votes_lost` is LostVotes::since() by site.
  std::string check(const Clocks& clocks, const std::vector<Instant>& votes_lost, const std::vector<Fault>& faults,
                    Verdict& verdict);
  /// Adds the layout of the sites, and the commands that have succeeded.
  void count(PathCounts& paths) const;
  /// Returns the sites, the waits and the lifetimes of the links, for the story of a failure.
  std::string text() const;

 private:
  SiteTerrain terrain();
  void keep_adding(Duration pause);
  void keep_waiting(Route route);
  /// Repeats an attempt until it succeeds. If that takes too long, reports a violation of `rule` and returns false.
  bool insist(const char* rule, const std::string& what, const std::function<Result<>()>& attempt);
  /// Likewise for an operator's command.
  bool insist(const std::string& what, const std::function<void(LinkedWorlds::Done)>& command);
  bool add_links();
  /// Resumes the links that the operator has suspended, and adds those again that were removed.
  Result<> restore_links();
  bool wait_for_all();
  Result<> find_suspension();
  Result<> verify_link(Route route);

  SitesSetting setting_;
  LinkedWorlds& worlds_;
  std::vector<Violation>& violations_;
  Random random_;
  HomeClients homes_;
  Instant until_;
  std::size_t added_{};  ///< links
  PathCounts promoted_;
};

}  // namespace starling::sim
