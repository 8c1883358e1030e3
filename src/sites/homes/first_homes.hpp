#pragma once

#include <optional>
#include <set>
#include <string_view>

#include "ring/homes.hpp"
#include "sites/homes/source.hpp"
#include "sites/local/local_site.hpp"

/// Chooses the homes when a link is added, so that no atomic key is overwritten unless the operator says so.
namespace starling::sites::homes {

/// One end of a new link.
struct Claims {
  ClusterId site;
  ring::Homes homes{};
  std::set<Bytes> buckets{};          ///< that have atomic keys or items
  std::vector<ClusterId> uncopied{};  ///< homes from which it does not pull, so that their buckets may have some too
};

/// Returns homes that are at least those of both ends. A bucket that has atomic keys at one end keeps the home that it
/// has there. If it has some at both, the end `chosen` decides, and without one the function fails with `invalid`.
Result<ring::Homes> choose_homes(Claims sink, Claims source, std::optional<ClusterId> chosen,
                                 std::string_view link_name);

/// The arguments and the result of choose_homes().
struct Plan {
  Claims sink{};
  Claims source{};
  std::optional<ClusterId> chosen{};
  ring::Homes homes{};
};

/// Asks both sites for their claims, and chooses the homes. It changes nothing, and needs no consumer.
void plan_homes(Runner& runner, const Source& source, std::optional<ClusterId> chosen, Callback<Plan> then);
/// Has both sites adopt the planned homes; the source must know its consumer. Returns the homes for the change of the
/// policy that adds the link. If a bucket has gained its first atomic keys meanwhile and would lose them, each site
/// that was on its own takes its buckets back, and the function fails with `unavailable`.
void agree_homes(Runner& runner, const Source& source, Plan plan, Callback<ring::Homes> then);

/// Makes this cluster the home of all its buckets again, unless it has another site. It is for a link that could not be
/// added after all. If it fails, the status warns.
void take_back_homes(Runner& runner, std::function<void()> then);

/// Answers wire::AtomicBuckets.
void serve_atomic_buckets(LocalSite& local);

}  // namespace starling::sites::homes
