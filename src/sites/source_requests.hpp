#pragma once

#include "sites/local/local_site.hpp"

namespace starling::sites {

/// Makes this node answer the wire::SiteHello, SiteChunk and SiteDigests of other sites.
void serve_source_requests(LocalSite& local);

}  // namespace starling::sites
