#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <tuple>

#include "base/byte_stream.hpp"
#include "base/error.hpp"
#include "base/ids.hpp"

/// Which of several linked sites may write a bucket's atomic keys and items (docs/internals/atomic.md#homes).
namespace starling::ring {

inline constexpr std::size_t buckets_with_homes_max = 1000;
inline constexpr std::uint64_t home_term_max = std::uint64_t{1} << 62;
/// Each failover puts new versions so much further ahead of the clock. They thus exceed those of the former home, even
/// if that site is cut off and still writing.
inline constexpr std::uint64_t lead_per_failover_ms = 3'600'000;
/// These two keep the versions of atomic keys below 2^53.
inline constexpr std::uint64_t failovers_max = 1'000'000;
inline constexpr std::uint64_t version_floor_max = std::uint64_t{3} << 51;

/// One site's claim to a bucket. Of two claims, the greater holds. The former home agrees to a *handover*, but not to
/// a *failover*. That outranks all handovers that its site has missed, and by its time also one missed failover.
struct Home {
  std::uint64_t term{};       ///< grows with each move; after a failover, it is at least that one's time
  ClusterId site{};           ///< zero in a cluster that is not linked
  bool moving{};              ///< the site has stopped writing, so that it can hand the bucket over
  std::uint64_t failovers{};  ///< before this claim, and including it

  /// Returns whether the cluster `self` takes writes.
  bool is_open_at(ClusterId self) const { return site == ClusterId() || (site == self && !moving); }
  bool is_elsewhere(ClusterId self) const { return site != ClusterId() && site != self; }
  /// Returns a hash of everything but `moving`.
  std::uint64_t stamp() const;
  friend bool operator==(const Home&, const Home&) = default;
  friend std::strong_ordering operator<=>(const Home& a, const Home& b) {
    return std::tie(a.failovers, a.term, a.site, a.moving) <=> std::tie(b.failovers, b.term, b.site, b.moving);
  }
};

/// The home of every bucket.
struct Homes {
  Home others{};                                 ///< of the buckets without an entry
  std::map<Bytes, Home, std::less<>> buckets{};  ///< none equals `others`
  /// New versions exceed this. It is the highest that a former home, or a restored cluster, may have given a key.
  std::uint64_t version_floor{};

  const Home& of(BytesView bucket) const {
    const auto found = buckets.find(bucket);
    return found == buckets.end() ? others : found->second;
  }
  void set(const Bytes& bucket, Home home);
  /// Returns whether these homes were agreed with another site.
  bool is_shared() const { return others.site != ClusterId(); }
  bool has_home_at(ClusterId site) const;
  /// Returns the most failovers of any bucket, and the lead that they give it.
  std::uint64_t failovers() const;
  std::uint64_t longest_lead_ms() const { return failovers() * lead_per_failover_ms; }
  /// These return a claim that is greater than all present ones.
  Home handover_to(ClusterId site) const;
  Home failover_to(ClusterId site, std::uint64_t now_ms = 0) const;
  friend bool operator==(const Homes&, const Homes&) = default;
};

/// Returns the greater claim for each bucket, and the higher floor. Sites that merge each other's homes in any order
/// end up equal.
Homes merged(const Homes& a, const Homes& b);
/// Returns the homes of the cluster `self` once it has no other site: it writes every bucket, and versions still grow.
Homes detached(const Homes& homes, ClusterId self);

struct HomesChange {
  Homes homes{};                    ///< are merged into the present ones
  std::optional<Homes> expected{};  ///< the present ones, if the change depends on them
};
/// Returns the changed homes. Fails with `unavailable` if they are not as expected, unless they have the change
/// already, and like check_homes().
Result<Homes> apply(const Homes& homes, const HomesChange& change);
/// Fails with `invalid` if the homes break an invariant or a limit.
Result<> check_homes(const Homes& homes);

/// Returns canonical bytes. decode_homes() accepts only these, and only if they pass check_homes().
Bytes encode(const Homes& homes);
Result<Homes> decode_homes(BytesView bytes);

}  // namespace starling::ring
