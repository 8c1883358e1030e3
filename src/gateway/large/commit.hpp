#pragma once

#include <optional>

#include "gateway/large/entry.hpp"
#include "gateway/task.hpp"

namespace starling::gateway::large {

/// Continues with the entry of an upload and its context. Fails with `not_found` if the upload is closed.
void read_open_entry(Task& task, const UploadId& upload, const Then<Entry&&, Bytes&&>& then);
void write_entry(Task& task, const UploadId& upload, const Entry& entry, std::optional<Bytes> context,
                 const Then<>& then);
/// Applies `change` to the entry of an open upload, and writes the entry if that changed it.
void update_entry(Task& task, const UploadId& upload, const Then<Entry&>& change, const Then<>& then);

/// Records the final size, and continues with the manifest and the declared type. From then on the sweep deletes the
/// chunks unless the key refers to them. Finishes with a Conflict if declared bytes are missing.
void seal_upload(Task& task, const UploadToken& token, const Then<const Manifest&, const Bytes&>& then);

}  // namespace starling::gateway::large
