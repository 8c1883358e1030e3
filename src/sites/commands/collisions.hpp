#pragma once

#include <vector>

#include "sites/homes/source.hpp"
#include "sites/local/local_site.hpp"

namespace starling::sites {

/// Returns the `seen` of every partition, in order, with many gaps closed. Fails unless a majority of each has
/// answered.
void survey_all(LocalSite& local, Callback<std::vector<wire::PartitionDots>> then);

/// Fails if a dot may name one write here and another at the source. A join would drop one of the two.
///
/// Clusters share actors if one was forked or restored from the other. That is harmless unless both have gone on
/// issuing under them, so their writes are compared. `then` gets false if there was time only for a sample.
void check_for_collisions(LocalSite& local, const homes::Source& source, std::vector<wire::PartitionDots> its_seen,
                          Callback<bool> then);

}  // namespace starling::sites
