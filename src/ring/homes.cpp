#include "ring/homes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/hash.hpp"
#include "format/key.hpp"

// The default home, the version floor, and up to the end each bucket's name and home. A home: term, site, moving.
namespace starling::ring {

namespace {

constexpr std::size_t home_bytes_max = varint_bytes_max + sizeof(ClusterId) + 1;

void write_home(ByteWriter& out, const Home& home) {
  out.varint(home.term);
  out.fixed64(home.site.value);
  out.byte(home.moving ? 1 : 0);
}

Home read_home(ByteReader& in) { return {in.varint(), ClusterId{in.fixed64()}, in.byte() != 0}; }

bool is_agreed(const Home& home) { return home.site && home.term != 0; }

}  // namespace

std::uint64_t Home::stamp() const { return hash_words(term, site.value); }

void Homes::set(const Bytes& bucket, Home home) {
  if (home == others)
    buckets.erase(bucket);
  else
    buckets[bucket] = home;
}

bool Homes::has_home_at(ClusterId site) const {
  return others.site == site || std::ranges::any_of(buckets, [&](const auto& one) { return one.second.site == site; });
}

std::uint64_t Homes::highest_term() const {
  std::uint64_t highest = others.term;
  for (const auto& [bucket, home] : buckets) highest = std::max(highest, home.term);
  return highest;
}

Homes merged(const Homes& a, const Homes& b) {
  Homes result{.others = std::max(a.others, b.others), .version_floor = std::max(a.version_floor, b.version_floor)};
  for (const Homes* one : {&a, &b})
    for (const auto& [bucket, home] : one->buckets) result.set(bucket, std::max(a.of(bucket), b.of(bucket)));
  return result;
}

Homes detached(const Homes& homes, ClusterId self) {
  const bool takes_over = !homes.others.is_open_at(self) || !homes.buckets.empty();
  return {.others = {.term = std::min(homes.highest_term() + (takes_over ? 1 : 0), home_term_max)},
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
  if (homes.highest_term() > home_term_max)
    return fail(ErrorCode::invalid, fmt::format("homes can move at most {} times", home_term_max));
  if (homes.version_floor > version_floor_max) return fail(ErrorCode::invalid, "the homes' version floor is too high");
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
