#pragma once

#include <cstdint>
#include <vector>

#include "ring/homes.hpp"

/// The changes that a promotion makes to the homes. An empty list of buckets means all of them.
namespace starling::sites::homes {

std::vector<ring::Home> homes_of(const ring::Homes& homes, const std::vector<Bytes>& buckets);

/// Returns whether `site` has stopped writing any bucket, and has not handed it over yet.
bool is_moving_at(const ring::Homes& homes, ClusterId site);

/// Returns the homes after `site` has stopped writing those of the buckets that it has.
ring::Homes with_stopped(const ring::Homes& homes, const std::vector<Bytes>& buckets, ClusterId site);
/// Returns the homes after `from` has given these buckets to `to`. If the two are equal, that cancels a stop.
ring::Homes with_handover(const ring::Homes& homes, const std::vector<Bytes>& buckets, ClusterId from, ClusterId to);
/// Returns the homes after the claim `next` has replaced those of `from`. It also replaces those of its own site,
/// because `from` may have taken these buckets unnoticed.
ring::Homes with_failover(const ring::Homes& homes, const std::vector<Bytes>& buckets, ClusterId from, ring::Home next);

/// Returns the homes with a version floor of at least `version`.
ring::Homes with_floor(ring::Homes homes, std::uint64_t version);

}  // namespace starling::sites::homes
