#pragma once

#include "feed/feed.hpp"

namespace starling::sites {

/// Makes this node answer the wire::SiteHello, SiteChunk and SiteDigests of other sites.
void serve_source_requests(feed::Feed& feed);

}  // namespace starling::sites
