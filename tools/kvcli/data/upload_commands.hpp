#pragma once

#include <vector>

#include "kvcli/output/output.hpp"
#include "kvcli/parsing/grammar_builder.hpp"

namespace starling::cli {

/// Adds `uploads list` and `uploads abort`.
void add_upload_commands(const Builder& build);

/// Returns the unfinished uploads for `status`; none if the cluster cannot list them quickly.
std::vector<api::UploadInfo> uploads_for_status(api::Client& client, const api::Status& status);
/// Prints their total size and names the largest.
void print_upload_summary(const std::vector<api::UploadInfo>& uploads);

}  // namespace starling::cli
