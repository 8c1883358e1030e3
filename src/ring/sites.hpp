#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/ids.hpp"
#include "ring/homes.hpp"

/// The part of the policy that names other sites (docs/internals/sites.md).
namespace starling::ring {

inline constexpr std::size_t links_max = 16;
inline constexpr std::size_t consumers_max = 64;
inline constexpr std::size_t consumer_buckets_max = 16;
inline constexpr std::size_t link_addresses_max = 32;
inline constexpr std::size_t link_login_bytes_max = std::size_t{16} * 1024;
inline constexpr std::size_t objection_bytes_max = 512;
/// Stands for this cluster in commands and answers. No link or consumer may have this name.
inline constexpr std::string_view own_site_name = "here";

/// A `link resume` that had to wait for a comparison of the sites. Only a paused link or consumer has one.
struct DeferredResume {
  std::uint64_t id{};       ///< non-zero while the comparison is pending
  std::string objection{};  ///< the loss that it has found. It names no key

  bool is_pending() const { return id != 0; }
  friend bool operator==(const DeferredResume&, const DeferredResume&) = default;
};

/// A site from which this cluster pulls.
struct Link {
  std::string name;
  ClusterId cluster{};
  std::vector<std::string> addresses{};  ///< client addresses, as HOST:PORT
  std::string login{};                   ///< the text of a login file; empty for an open cluster. Never show it
  bool suspended{};  ///< expiry waits for it only where a touch is possible (expiry/delivery_bound.hpp)
  bool paused{};     ///< suspended by an operator: it does not pull until it is resumed
  std::vector<std::string> members{};  ///< the addresses that its members advertise, for when `addresses` fail
  DeferredResume resume{};
  friend bool operator==(const Link&, const Link&) = default;
};

/// A site that pulls from this cluster, or a named reader of its change feed.
struct Consumer {
  std::string name;
  ClusterId cluster{};  ///< zero for a reader of the feed
  std::string user{};   ///< who acts as this consumer; empty: everybody with the permission
  bool suspended{};     ///< tombstones do not wait for it
  bool paused{};        ///< suspended by an operator: it is not served until it is resumed
  bool closed{};        ///< a suspended site that has fallen silent: it is served only after a change of the policy
  DeferredResume resume{};
  std::set<Bytes> buckets{};  ///< only their tombstones wait for this reader of the feed; empty: those of all

  bool is_site() const { return cluster != ClusterId(); }
  bool is_served() const { return !paused && !closed; }
  friend bool operator==(const Consumer&, const Consumer&) = default;
};

/// A forced promotion that has reached this site. The atomic writes that the site took or copied between the two times
/// may be missing at the new home.
struct Failover {
  std::uint64_t crossed_ms{};  ///< the new home had all earlier writes of the former one; 0: unknown
  std::uint64_t noticed_ms{};  ///< this site had heard of it by then; 0 at the new home

  bool may_discard(std::uint64_t written_ms) const { return written_ms > crossed_ms && written_ms <= noticed_ms; }
  friend bool operator==(const Failover&, const Failover&) = default;
};

/// The failovers of one bucket. The site may hear of further ones before it has compared its own writes.
struct BucketFailovers {
  Failover last{};
  Failover deposing{};      ///< the last one that took the home from this site
  std::uint64_t held_ms{};  ///< the site has had every key that the new home has from before this time
  /// The versions that it has issued until then are about those of this time. 0: the new home has none of them.
  std::uint64_t version_ms{};

  friend bool operator==(const BucketFailovers&, const BucketFailovers&) = default;
};

/// The failovers of every bucket.
struct Failovers {
  std::uint64_t last_crossed_ms{};  ///< of the last one of any bucket; other sites are told this
  BucketFailovers others{};         ///< of the buckets without an entry
  /// By hash64() of the name, so that a failover does not need much space in the policy. None equals `others`.
  std::map<std::uint64_t, BucketFailovers> buckets{};

  const BucketFailovers& of(BytesView bucket) const;
  friend bool operator==(const Failovers&, const Failovers&) = default;
};

/// A link and a consumer have the same name if and only if they are the same cluster.
struct Sites {
  std::vector<Link> links{};          ///< sorted by name
  std::vector<Consumer> consumers{};  ///< likewise
  Homes homes{};
  Failovers failovers{};

  /// Returns whether there is neither a link nor a consumer.
  bool empty() const { return links.empty() && consumers.empty(); }
  /// Returns whether there is a link, or a consumer that is a site.
  bool has_other_site() const;
  /// Returns whether there is anything that needs Feature::site_records.
  bool has_records() const;
  /// These return null if there is none.
  const Link* find_link(std::string_view name) const;
  const Link* find_link(ClusterId cluster) const;
  const Consumer* find_consumer(std::string_view name) const;
  const Consumer* find_consumer(ClusterId cluster) const;
  /// Returns the name of the cluster's link or consumer, or else its id in hex.
  std::string name_of(ClusterId cluster) const;
  friend bool operator==(const Sites&, const Sites&) = default;
};

/// One change of the sites. Repeating a change that has taken effect succeeds and changes nothing.
struct SitesChange {
  enum class Kind : std::uint8_t {
    add_link,      ///< all but `scope` and `user`. That cluster's consumer takes the name too
    set_endpoint,  ///< `name`, `addresses`, `login`, `members`. Empty parts stay
    /// `name`, `cluster`, `user`, `buckets`. For a site the name is only a proposal: it keeps the name that it has
    /// here, and gets one from its id if the proposal is empty or taken. A known consumer only changes its user, and a
    /// reader of the feed only if the change names one.
    add_consumer,
    set_homes,  ///< `homes`, and `failover` in case they stem from one
    // These take `name` and `scope`.
    remove,
    pause,
    resume,
    suspend,
    lift,   ///< ends a suspension, unless it is a pause
    close,  ///< sets Consumer::closed, if the consumer is suspended
    open,
    defer,     ///< gives the paused ones a pending `resume`
    conclude,  ///< ends the pending resume with the id of `resume`: resumes, unless that has an objection
  };
  enum class Scope : std::uint8_t { both, link, consumer, reader };  ///< a reader is a consumer that is no site

  Kind kind{};
  std::string name{};
  Scope scope{};
  ClusterId cluster{};
  std::vector<std::string> addresses{};
  std::string login{};
  std::vector<std::string> members{};
  std::string user{};
  HomesChange homes{};
  std::optional<Failover> failover{};
  DeferredResume resume{};
  std::set<Bytes> buckets{};
};

/// Returns the changed sites of the cluster `self`. It becomes the home of all buckets when its last other site is
/// removed. Fails with `not_found` for an unknown name, like ring::apply() of the homes, and like check_sites().
Result<Sites> apply(Sites sites, const SitesChange& change, ClusterId self);
/// Fails with `invalid` unless a link or consumer can have this name.
Result<> check_site_name(std::string_view name);
/// Fails with `invalid` for a bad address, or beyond a limit.
Result<> check_endpoint(const std::vector<std::string>& addresses, std::string_view login);
/// Fails with `invalid` if the sites break an invariant or a limit.
Result<> check_sites(const Sites& sites);

/// Returns canonical bytes. decode_sites() accepts only these, and leaves check_sites() to its caller.
Bytes encode(const Sites& sites);
Result<Sites> decode_sites(BytesView bytes);

}  // namespace starling::ring
