#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <span>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "causal/codec.hpp"
#include "causal/seen.hpp"
#include "format/key.hpp"
#include "format/reserved_bucket.hpp"

namespace starling::storage {

/// Says which dots of a partition's `seen` may stand for writes that its rows do not show. A reader that has all dots
/// up to these bounds learns of every other change from the rows. The bounds travel with `seen` to other replicas, and
/// never fall: one that is too high makes a reader start again, and one that is too low hides a delete.
struct ReapedDots {
  causal::VersionVector items{};      ///< tombstones of plain and atomic items, for watches
  causal::VersionVector plain{};      ///< tombstones of plain keys and items
  causal::VersionVector registers{};  ///< tombstones of atomic keys and items
  causal::VersionVector internal{};   ///< all other tombstones
  /// Plain deletes that only another site can miss. Here they have left a row, or had no value to remove.
  causal::VersionVector for_sites{};
  causal::VersionVector imported{};  ///< has an entry for each foreign actor of which an offer has brought dots
  /// The dots that resyncs have brought. One may name a deleted value that only a lost replica, and a reader, had.
  causal::VersionVector resynced{};
  /// By hash64() of a consumer's bucket: the actors whose bound for this bucket is below of_feed(). Without them, the
  /// deletes of other buckets would make that consumer start again. Dropping an entry only raises a bound.
  std::map<std::uint64_t, std::map<ActorId, std::uint64_t>> lower_by_bucket{};

  /// Returns the bounds for a `seen` of which any tombstone may have been reaped.
  static ReapedDots all_of(const causal::Seen& seen);
  bool is_imported(ActorId actor) const { return imported[actor] != 0; }

  void add_tombstone(ring::KeyKind kind, causal::Dot dot);
  /// Does the same, but raises none of the `consumed` buckets' bounds except that of the key's bucket.
  void add_tombstone(const ring::Key& key, causal::Dot dot, std::span<const std::uint64_t> consumed);
  bool covers(const ReapedDots& other) const;
  void join(const ReapedDots& other);
  /// Returns the bound of the deletes that a link cannot read.
  causal::VersionVector of_links() const;
  /// These return the bound of the deletes of clients' keys and items: in all buckets, or in the one with this hash.
  causal::VersionVector of_feed() const;
  causal::VersionVector of_feed(std::uint64_t bucket) const;

  friend bool operator==(const ReapedDots&, const ReapedDots&) = default;
};

/// In the order of their encoding, and of their series of baselines.
inline constexpr std::array reaped_bounds{&ReapedDots::items,    &ReapedDots::plain,     &ReapedDots::registers,
                                          &ReapedDots::internal, &ReapedDots::for_sites, &ReapedDots::imported,
                                          &ReapedDots::resynced};

/// The encoding is compact (causal/codec.hpp).
Bytes encode(const ReapedDots& reaped);
Result<ReapedDots> decode_reaped_dots(BytesView bytes, const causal::Baselines* baselines);

}  // namespace starling::storage
