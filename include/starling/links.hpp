#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "starling/bindings.hpp"
#include "starling/client.hpp"

/// Links between clusters, and the consumers of the change feed. Client::status() lists them.
namespace starling::api {

/// The site from which a link pulls.
struct LinkSource {
  std::vector<std::string> addresses{};  ///< client addresses, as HOST:PORT
  std::string login_text{};              ///< of a user with the role link; empty for an open cluster

  using Bindings = BoundMembers<&LinkSource::addresses, &LinkSource::login_text>;
};

struct LinkAdded {
  std::string cluster{};   ///< the source's id
  std::string consumer{};  ///< this cluster's name at the source
  bool changed{};
  std::vector<std::string> warnings{};

  using Bindings = BoundMembers<&LinkAdded::cluster, &LinkAdded::consumer, &LinkAdded::changed, &LinkAdded::warnings>;
};

struct PendingLink {
  std::string name{};
  std::string direction{};  ///< "from" or "to"
  std::uint32_t partitions{};
  std::uint64_t bytes{};
  std::string problem{};

  using Bindings = BoundMembers<&PendingLink::name, &PendingLink::direction, &PendingLink::partitions,
                                &PendingLink::bytes, &PendingLink::problem>;
};

struct LinkProgress {
  std::vector<PendingLink> pending{};  ///< empty: all awaited writes have crossed
  std::string cursor{};

  using Bindings = BoundMembers<&LinkProgress::pending, &LinkProgress::cursor>;
};

struct LinkDifference {
  std::string bucket{};
  std::string collection{};  ///< only of an item
  std::string key{};
  bool atomic{};
  std::string kind{};  ///< "only_here", "only_there" or "unequal"

  using Bindings = BoundMembers<&LinkDifference::bucket, &LinkDifference::collection, &LinkDifference::key,
                                &LinkDifference::atomic, &LinkDifference::kind>;
};

struct LinkComparison {
  std::string name{};
  std::uint64_t keys{};
  std::uint64_t in_flight{};                  ///< keys that differ only by writes that are still crossing
  std::uint64_t differing{};                  ///< keys that differ otherwise
  std::vector<LinkDifference> differences{};  ///< the first 100 of them
  std::uint32_t partitions_left{};
  std::string cursor{};  ///< empty after the last part

  using Bindings =
      BoundMembers<&LinkComparison::name, &LinkComparison::keys, &LinkComparison::in_flight, &LinkComparison::differing,
                   &LinkComparison::differences, &LinkComparison::partitions_left, &LinkComparison::cursor>;
};

/// Exactly one of the first three members selects the buckets.
struct PromoteOptions {
  std::set<std::string> buckets{};
  bool all{};
  std::string from{};  ///< all buckets whose home is this site
  bool force{};        ///< takes over from a home that cannot be reached, and loses its writes that have not crossed

  using Bindings =
      BoundMembers<&PromoteOptions::buckets, &PromoteOptions::all, &PromoteOptions::from, &PromoteOptions::force>;
};

struct Promoted {
  bool changed{};
  bool forced{};  ///< writes may be lost
  std::vector<std::string> warnings{};

  using Bindings = BoundMembers<&Promoted::changed, &Promoted::forced, &Promoted::warnings>;
};

/// Thread-safe. The client must outlive it. wait() needs the role monitor, and all else the role admin. A change is
/// sent once, can end in doubt, and is safe to repeat. Calls that ask the other site may take a minute, whatever the
/// client's timeout.
class Links {
 public:
  /// `timeout` applies to add(), set(), resume(), verify() and promote(), which ask the other site. Its default
  /// outlasts the node's own attempts to reach that site, so that the node's more precise error arrives.
  explicit Links(Client& client, std::optional<std::chrono::milliseconds> timeout = {})
      : client_(client), site_timeout_(timeout.value_or(std::chrono::seconds(65))) {}

  /// Begins to pull from `source`. If both sites have atomic keys in one bucket, `home` must name the site that keeps
  /// them: `name`, or "here". Without `force`, add() and resume() fail if the link would delete or replace a site's own
  /// data.
  Result<LinkAdded> add(std::string_view name, const LinkSource& source, std::string_view home = {},
                        bool force = false);
  /// Changes a link's addresses or login. An empty member stays as it is.
  Result<LinkAdded> set(std::string_view name, const LinkSource& source);

  /// These act on both directions, unless `direction` is "from" or "to".
  Result<PolicyReport> suspend(std::string_view name, std::string_view direction = {});
  Result<PolicyReport> resume(std::string_view name, std::string_view direction = {}, bool force = false);
  Result<PolicyReport> remove(std::string_view name, std::string_view direction = {});

  /// Waits a few seconds for the writes before the first call to cross, in both directions. Repeat it with the returned
  /// cursor until nothing is pending. An empty name stands for all sites. On a congested link, the first call needs the
  /// longer `timeout` to learn the other site's time.
  Result<LinkProgress> wait(std::string_view name = {}, std::string_view cursor = {},
                            std::chrono::milliseconds timeout = std::chrono::seconds(30));
  /// Compares the next part of the data with a link's source. `repair` starts a resync of the partitions that differ.
  Result<LinkComparison> verify(std::string_view name, std::string_view cursor = {}, bool repair = false);
  /// Makes this site the home of some buckets' atomic keys and items.
  Result<Promoted> promote(const PromoteOptions& options);

  /// Adds a consumer of the change feed. With a `user`, no other may read under this name. With `buckets`, only
  /// their deletes wait for it. An existing consumer keeps its buckets, and without a `user` also its owner.
  Result<PolicyReport> add_consumer(std::string_view name, std::string_view user = {},
                                    const std::set<std::string>& buckets = {});
  Result<PolicyReport> remove_consumer(std::string_view name);

 private:
  Result<PolicyReport> change(std::string_view method, std::string_view name, std::string_view direction);

  Client& client_;
  std::chrono::milliseconds site_timeout_;
};

}  // namespace starling::api
