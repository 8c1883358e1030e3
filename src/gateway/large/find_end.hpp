#pragma once

#include <cstdint>

#include "gateway/tasks/task.hpp"

namespace starling::gateway::large {

/// Reads the chunks of an upload in order, from the offset `from` until `to` is reached or bytes are missing. Passes
/// each to `visit`, if that is set, and continues with the offset reached.
///
/// A write in doubt may have left a chunk on one disk. So a chunk that a replica lacks is written again, and counts as
/// missing if that fails.
void walk_chunks(Task& task, const UploadToken& token, std::uint64_t from, std::uint64_t to, Then<BytesView> visit,
                 Then<std::uint64_t> then);

/// Continues with the token at the first missing chunk, at or after the given token. Writes nothing.
void find_end(Task& task, const UploadToken& token, Then<const UploadToken&> then);
/// Continues with the token at the first missing byte of an upload, and its entry. Fails with `not_found` if the upload
/// is closed.
void find_progress(Task& task, const UploadToken& token,
                   const Then<const UploadToken&, const format::large::Entry&>& then);

}  // namespace starling::gateway::large
