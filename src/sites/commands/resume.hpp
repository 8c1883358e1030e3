#pragma once

#include "sites/local/local_site.hpp"

namespace starling::sites {

/// Runs the request. If the sites cannot be compared in time, the link is resumed all the same, and the log says so.
void resume_link(LocalSite& local, port::LinkResumeRequest request, Callback<port::PolicyReply> then);

}  // namespace starling::sites
