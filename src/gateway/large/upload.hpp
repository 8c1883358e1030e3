#pragma once

#include "gateway/task.hpp"

namespace starling::gateway::large {

/// Records a new upload, and stores the task's body as its chunks. Continues with the token at the end of the body.
void begin_upload(Task& task, const ring::Key& key, Then<const UploadToken&> then);
/// Stores the task's body at the token's offset, which must be a multiple of the chunk size.
void resume_upload(Task& task, const UploadToken& token, Then<const UploadToken&> then);

}  // namespace starling::gateway::large
