#pragma once

#include <optional>
#include <set>
#include <string_view>

#include "feed/feed.hpp"
#include "ring/homes.hpp"
#include "sites/homes/source.hpp"

/// Chooses the homes when a link is added, so that no atomic key is overwritten unless the operator says so.
namespace starling::sites::homes {

/// One end of a new link.
struct Claims {
  ClusterId site;
  ring::Homes homes{};
  std::set<Bytes> buckets{};  ///< that have atomic keys or items
};

/// Returns homes that are at least those of both ends. A bucket that has atomic keys at one end keeps the home that it
/// has there. If it has some at both, the end `chosen` decides, and without one the function fails with `invalid`.
Result<ring::Homes> choose_homes(Claims sink, Claims source, std::optional<ClusterId> chosen,
                                 std::string_view link_name);

/// Asks both sites for their claims, and returns choose_homes(). It changes nothing, and needs no consumer.
void plan_homes(feed::Runner& runner, const Source& source, std::optional<ClusterId> chosen,
                feed::Callback<ring::Homes> then);
/// Has the source, which must know its consumer, adopt the planned homes. Returns the homes to merge into this site's,
/// in the same change of the policy that adds the link.
void agree_homes(feed::Runner& runner, const Source& source, const ring::Homes& planned,
                 feed::Callback<ring::Homes> then);

/// Answers wire::AtomicBuckets.
void serve_atomic_buckets(feed::Feed& feed);

}  // namespace starling::sites::homes
