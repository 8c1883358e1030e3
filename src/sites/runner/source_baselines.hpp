#pragma once

#include <cstdint>
#include <optional>

#include "causal/baselines.hpp"
#include "wire/site_codec.hpp"

/// Keeps former actors out of the messages between sites. Both directions name the baselines of the source, of which
/// each node of the sink has a copy in memory. The copy is only a cache: without it, the dots travel in full.
namespace starling::sites {

/// The error for a request that names a baseline which the source lacks, as it may after a rollback.
inline constexpr ErrorCode unknown_baseline = ErrorCode::bad_context;

/// A sink's copy of the baselines of one source.
class SourceBaselines {
 public:
  /// Encodes a request in the newest version. Its dots refer to this site's baselines, and travel with the source's.
  Bytes encode(wire::SiteHeader header, const wire::SiteMessage& request) const;
  /// Decodes the reply to such a request.
  Result<wire::DecodedSiteMessage> decode(BytesView reply) const;

  /// Takes the digest in a reply's header. Returns a request for the next updates if the copy is behind.
  std::optional<wire::SiteBaselines> next_fetch(std::uint64_t digest);
  /// Must follow each such request.
  void on_fetched(const Result<wire::SiteBaselinesReply>& reply);

 private:
  causal::Baselines copy_;
  std::uint64_t digest_{};  ///< of a set of updates that `copy_` includes
  bool is_fetching_{};
};

/// Answers at the source.
wire::SiteBaselinesReply missing_updates(const causal::Baselines& own, const wire::SiteBaselines& request);

}  // namespace starling::sites
