#pragma once

#include <vector>

#include "format/backup_formats.hpp"
#include "sites/runner/runner.hpp"
#include "wire/link_messages.hpp"

namespace starling::sites {

/// Answers the request from this cluster's data.
void read_digests(Runner& runner, const wire::SiteDigests& request, Callback<wire::SiteDigestsReply> then);

/// The digests of both sites in the same ranges, up to the token `reached`.
struct DigestPair {
  std::vector<wire::RowDigest> here, there;
  Token reached;
};

/// Reads the first digests in the ranges at both sites. If they are equal, only their sum crosses the link.
void read_digest_pair(Runner& runner, const port::SiteEndpoint& endpoint, ClusterId site, PartitionId partition,
                      const format::ScanRanges& ranges, bool with_hidden, Callback<DigestPair> then);

/// Returns the token of a key in a DigestPair.
Token token_of_row(const Bytes& key);
/// Returns the parts of the ranges that lie after the token.
format::ScanRanges ranges_after(format::ScanRanges ranges, Token token);

}  // namespace starling::sites
