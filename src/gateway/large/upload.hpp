#pragma once

#include "gateway/tasks/task.hpp"

namespace starling::gateway::large {

/// Records a new upload, and stores the task's body as its chunks. Continues with the token at the end of the body.
/// If the key has these bytes from an earlier attempt of the same request, the token is that attempt's.
void begin_upload(Task& task, const ring::Key& key, const format::large::Declared& declared,
                  Then<const UploadToken&> then);
/// Stores the task's body at the token's offset, which must be a multiple of the chunk size. Stops at the
/// first chunk that is stored with other bytes.
void resume_upload(Task& task, const UploadToken& token, const format::large::Declared& declared,
                   Then<const UploadToken&> then);

}  // namespace starling::gateway::large
