#pragma once

#include <optional>

#include "gateway/large/entry.hpp"
#include "gateway/task.hpp"

namespace starling::gateway::large {

/// Continues with the entry of an upload and its context. Fails with `not_found` if the upload is closed.
void read_open_entry(Task& task, const UploadId& upload, const Then<Entry&&, Bytes&&>& then);
void write_entry(Task& task, const UploadId& upload, const Entry& entry, std::optional<Bytes> context,
                 const Then<>& then);

/// Records the final size, and continues with the manifest. From then on the sweep deletes the chunks unless the key
/// refers to them.
void seal_upload(Task& task, const UploadToken& token, const Then<const Manifest&>& then);

}  // namespace starling::gateway::large
