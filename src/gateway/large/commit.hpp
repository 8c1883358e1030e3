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

/// Continues if the bytes before the token are stored without a gap, and have the CRC-32 `checksum` if that is given.
/// Otherwise finishes with a Conflict.
void check_upload(Task& task, const UploadToken& token, std::optional<std::uint32_t> checksum, const Then<>& then);

/// Records the final size, and continues with the manifest and the declared type. From then on the sweep deletes the
/// chunks unless the key refers to them. Finishes with a Conflict if declared bytes are missing.
void seal_upload(Task& task, const UploadToken& token, const Then<const Manifest&, const Bytes&>& then);

}  // namespace starling::gateway::large
