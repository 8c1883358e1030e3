#pragma once

#include <cstdint>
#include <vector>

#include "sites/commands/site_map.hpp"

/// Decides which values a link would destroy, and whether that needs the operator's consent.
namespace starling::sites {

/// What one site would lose to the source of a flow.
struct Loss {
  ClusterId site;
  ClusterId source;
  const SiteMap::Site& holder;
  const SiteMap::Site& remover;      ///< the source
  std::vector<ClusterId> exposed{};  ///< the consumers of the site that could not be asked
  std::uint64_t keys{};              ///< that it has
  std::uint64_t deleted{};
  std::uint64_t replaced{};
  std::uint64_t own{};         ///< of both, the keys that its own clients have written or extended
  std::uint64_t of_exposed{};  ///< and those that the clients of `exposed` have, or may have
  Bytes example{};
  bool is_sample{};

  /// Returns those of the site's writes to one key that the source's row would delete, shorten or hide.
  std::vector<wire::WriteDigest> lost_values(const wire::RowDigest& held, const wire::RowDigest& other,
                                             std::size_t partition) const;
};

/// Returns whether a client can see the value, at the site that holds it or at a standby.
inline bool is_in_use(const wire::WriteDigest& write) { return !write.hidden || write.is_awaited; }
/// Returns whether the value has a touch that the site has not got.
bool has_new_touch(const wire::WriteDigest& write, const SiteMap::Site& at, std::size_t partition);

/// Returns whether one of the sites has closed a history of which the other may have further writes.
bool has_closed_history(const Loss& loss);
/// After a migration or a restore, a site's data has the actors of another. So its history decides whether a new link
/// may delete some: a standby only catches up, unless its source has been emptied.
bool harms_production(const Loss& loss, const ring::Homes& homes);
/// Otherwise the same holds only for a home that would lose most of its keys.
bool empties_home(const Loss& loss, const ring::Homes& homes);

}  // namespace starling::sites
