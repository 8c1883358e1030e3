#include "ring/homes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/hash.hpp"
#include "format/key.hpp"

// The default home, the version floor, and up to the end each bucket's name and home. A home: term, site,
// moving, failovers.
namespace starling::ring {

namespace {

constexpr std::size_t home_bytes_max = 2 * varint_bytes_max + sizeof(ClusterId) + 1;

void write_home(ByteWriter& out, const Home& home) {
  out.varint(home.term);
  out.fixed64(home.site.value);
  out.byte(home.moving ? 1 : 0);
  out.varint(home.failovers);
}

Home read_home(ByteReader& in) { return {in.varint(), ClusterId{in.fixed64()}, in.byte() != 0, in.varint()}; }

bool is_agreed(const Home& home) { return home.site && home.term != 0; }

/// Returns the highest term and the most failovers of any bucket.
Home highest_counts(const Homes& homes) {
  Home highest{.term = homes.others.term, .failovers = homes.others.failovers};
  for (const auto& [bucket, home] : homes.buckets) {
    highest.term = std::max(highest.term, home.term);
    highest.failovers = std::max(highest.failovers, home.failovers);
  }
  return highest;
}

}  // namespace

std::uint64_t Home::stamp() const { return hash_words(term, site.value, failovers); }

void Homes::set(const Bytes& bucket, Home home) {
  if (home == others)
    buckets.erase(bucket);
  else
    buckets[bucket] = home;
}

bool Homes::has_home_at(ClusterId site) const {
  return others.site == site || std::ranges::any_of(buckets, [&](const auto& one) { return one.second.site == site; });
}

std::uint64_t Homes::failovers() const { return highest_counts(*this).failovers; }

Home Homes::handover_to(ClusterId site) const {
  const Home highest = highest_counts(*this);
  return {.term = highest.term + 1, .site = site, .failovers = highest.failovers};
}

Home Homes::failover_to(ClusterId site, std::uint64_t now_ms) const {
  const Home highest = highest_counts(*this);
  return {.term = std::max(highest.term + 1, now_ms), .site = site, .failovers = highest.failovers + 1};
}

Homes merged(const Homes& a, const Homes& b) {
  Homes result{.others = std::max(a.others, b.others), .version_floor = std::max(a.version_floor, b.version_floor)};
  for (const Homes* one : {&a, &b})
    for (const auto& [bucket, home] : one->buckets) result.set(bucket, std::max(a.of(bucket), b.of(bucket)));
  return result;
}

Homes detached(const Homes& homes, ClusterId self) {
  const auto is_elsewhere = [self](const Home& home) { return home.is_elsewhere(self); };
  const bool takes_over =
      is_elsewhere(homes.others) || std::ranges::any_of(homes.buckets | std::views::values, is_elsewhere);
  const bool is_unchanged = homes.others.is_open_at(self) && homes.buckets.empty();
  const Home home = is_unchanged ? homes.others : takes_over ? homes.failover_to(self) : homes.handover_to(self);
  return {.others = {.term = std::min(home.term, home_term_max), .failovers = std::min(home.failovers, failovers_max)},
          .version_floor = homes.version_floor};
}

Result<Homes> apply(const Homes& homes, const HomesChange& change) {
  Homes result = merged(homes, change.homes);
  if (result != homes && change.expected && *change.expected != homes)
    return fail(ErrorCode::unavailable, "another command has changed the homes meanwhile");
  if (auto checked = check_homes(result); !checked) return std::unexpected(std::move(checked.error()));
  return result;
}

Result<> check_homes(const Homes& homes) {
  if (homes.buckets.size() > buckets_with_homes_max)
    return fail(ErrorCode::invalid, fmt::format("at most {} buckets can have a home of their own: move all buckets "
                                                "together, with 'kvcli link promote --all'",
                                                buckets_with_homes_max));
  const Home highest = highest_counts(homes);
  if (highest.failovers > failovers_max)
    return fail(ErrorCode::invalid, fmt::format("homes can move by force at most {} times", failovers_max));
  if (highest.term > home_term_max || homes.version_floor > version_floor_max)
    return fail(ErrorCode::invalid, "a term or the version floor of the homes is too high");
  bool is_sound = homes.is_shared() ? is_agreed(homes.others) : homes.buckets.empty() && !homes.others.moving;
  for (const auto& [bucket, home] : homes.buckets) {
    if (auto key = Key::make_atomic(bucket, "any"); !key) return std::unexpected(std::move(key.error()));
    is_sound &= is_agreed(home) && home != homes.others;
  }
  if (!is_sound) return fail(ErrorCode::invalid, "a home lacks its site or term, or repeats the default");
  return {};
}

Bytes encode(const Homes& homes) {
  std::size_t size = home_bytes_max + varint_bytes_max;
  for (const auto& [bucket, home] : homes.buckets) size += varint_bytes_max + bucket.size() + home_bytes_max;
  ByteWriter out(size);
  write_home(out, homes.others);
  out.varint(homes.version_floor);
  for (const auto& [bucket, home] : homes.buckets) {
    out.sized_bytes(bucket);
    write_home(out, home);
  }
  return std::move(out).take();
}

Result<Homes> decode_homes(BytesView bytes) {
  ByteReader in(bytes);
  Homes homes{.others = read_home(in), .version_floor = in.varint()};
  while (!in.finished() && !in.failed() && homes.buckets.size() < buckets_with_homes_max) {
    const BytesView bucket = in.sized_bytes();
    homes.buckets.emplace(bucket, read_home(in));
  }
  if (!check_homes(homes) || encode(homes) != bytes) return fail(ErrorCode::malformed, "malformed homes");
  return homes;
}

}  // namespace starling::ring
