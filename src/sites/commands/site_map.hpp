#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "sites/homes/source.hpp"
#include "sites/local/local_site.hpp"
#include "sites/runner/calls.hpp"

namespace starling::sites {

/// One direction of a link.
struct Flow {
  ClusterId source;
  ClusterId sink;
};

/// What the sites around a link have said about themselves.
struct SiteMap {
  struct Site {
    SitePath path;
    std::vector<wire::PartitionDots> seen;       ///< see survey_all()
    std::optional<wire::Neighbours> neighbours;  ///< release 0.6.0 does not tell them
    std::string caller_name{};                   ///< its name for the site that has asked it
  };

  /// Returns the sink, and the sites behind it that are not known to get the source's writes anyway.
  std::set<ClusterId> reached_by(Flow flow) const;

  std::map<ClusterId, Site> sites;                     ///< this one, and those that have answered
  std::set<ClusterId> silent;                          ///< those that were asked in vain
  std::map<ClusterId, std::set<ClusterId>> consumers;  ///< of each of `sites`, paused or not, as far as they are known
};

/// Asks `other`, and then as many further sites as it takes to find all that the flows reach. Only a site whose writes
/// come here or to `other` can be asked. Fails unless this site and `other` answer.
void map_sites(LocalSite& local, const homes::Source& other, std::vector<Flow> flows, Callback<SiteMap> then);

}  // namespace starling::sites
