#pragma once

#include <cstdint>
#include <functional>

#include "sites/local/local_site.hpp"

namespace starling::feed {

/// Has this node answer wire::FindNames from its own replicas.
void serve_names(sites::LocalSite& local, std::function<std::uint64_t()> highest_round);

}  // namespace starling::feed
