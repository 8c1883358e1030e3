#pragma once

#include "gateway/task.hpp"

namespace starling::gateway::large {

/// Continues with the token at the first missing chunk, at or after the given token.
void find_end(Task& task, const UploadToken& token, Then<const UploadToken&> then);
/// Like find_end(), but fails with `not_found` if the upload is closed.
void find_progress(Task& task, const UploadToken& token, const Then<const UploadToken&>& then);

}  // namespace starling::gateway::large
