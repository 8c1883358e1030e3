#pragma once

#include <vector>

#include "format/backup_formats.hpp"
#include "sites/runner/calls.hpp"
#include "wire/link_messages.hpp"

namespace starling::sites {

/// Answers the request from this cluster's data.
void read_digests(Runner& runner, const wire::SiteDigests& request, Callback<wire::SiteDigestsReply> then);
/// Answers the members that pass such a request on to a replica.
void serve_digests(Runner& runner);

/// The two sites of a comparison, and what their digests list.
struct DigestSides {
  struct Side {
    SitePath path{};
    std::vector<ClusterId> standbys{};  ///< as in wire::SiteDigests
  };
  Side here{};  ///< sends all of its digests, so it is usually this site
  Side there{};
  bool with_hidden{};  ///< as in wire::SiteDigests
};

/// Returns the sides for this site and the source of a link.
inline DigestSides sides_of_link(port::SiteEndpoint endpoint, ClusterId source) {
  return {.there = {SitePath{std::move(endpoint), {source}}}};
}

/// The digests of both sites in the same ranges, up to the token `reached`.
struct DigestPair {
  std::vector<wire::RowDigest> here, there;
  Token reached;
};

/// Reads the first digests in the ranges at both sites. If they are equal, only their sum crosses the link.
void read_digest_pair(Runner& runner, const DigestSides& sides, PartitionId partition, const format::ScanRanges& ranges,
                      Callback<DigestPair> then);

/// Returns the token of a key in a DigestPair.
Token token_of_row(const Bytes& key);
/// Returns the parts of the ranges that lie after the token.
format::ScanRanges ranges_after(format::ScanRanges ranges, Token token);

}  // namespace starling::sites
