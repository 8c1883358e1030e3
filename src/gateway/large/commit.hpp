#pragma once

#include <optional>

#include "format/large/entry.hpp"
#include "gateway/tasks/task.hpp"

/// Makes an upload the value of its key. No key may refer to chunks that are missing or being deleted, so a commit
///
/// 1. checks that the chunks are stored,
/// 2. seals the entry, and reads it again to see a concurrent abort or sweep,
/// 3. writes the manifest to the key, which is the only step that readers see, and
/// 4. records that the manifest has landed, which only allows the space to be reclaimed sooner.
namespace starling::gateway::large {

/// Continues with the entry of an upload and its context. Fails with `not_found` if the upload is closed.
void read_open_entry(Task& task, const format::large::UploadId& upload,
                     const Then<format::large::Entry&&, Bytes&&>& then);
void write_entry(Task& task, const format::large::UploadId& upload, const format::large::Entry& entry,
                 std::optional<Bytes> context, const Then<>& then);
/// Applies `change` to the entry of an open upload, and writes the entry if that changed it.
void update_entry(Task& task, const format::large::UploadId& upload, const Then<format::large::Entry&>& change,
                  const Then<>& then);

/// Continues if the bytes before the token are stored without a gap, and have the CRC-32 `checksum` if that is given.
/// Otherwise finishes with a Conflict.
void check_upload(Task& task, const UploadToken& token, std::optional<std::uint32_t> checksum, const Then<>& then);

/// Continues if a piece ended where the stored bytes do. Otherwise the last piece was cut off, or none has arrived, and
/// the task finishes with a Conflict.
void check_ended(Task& task, const UploadToken& end, const format::large::Entry& entry, const Then<>& then);

/// Records the final size, and continues with the manifest and the declared type. From then on the sweep deletes the
/// chunks unless the key refers to them. Finishes with a Conflict if declared bytes are missing.
void seal_upload(Task& task, const UploadToken& token, const Then<const format::large::Manifest&, const Bytes&>& then);

/// Returns whether this node writes entries to a majority. It then reads them from one too, whatever its default.
bool commits_use_majority(const Task& task);

/// Finishes the task with the reply to the write of an upload's value. After a success it first tries to set
/// Entry::landed, without which the chunks cannot be reclaimed early.
void finish_commit(Task& task, const format::large::UploadId& upload, const ring::Key& key, port::ClientReply&& reply);
/// Writes the value of a sealed upload for a commit without a request id, and finishes the task. All such commits are
/// attempts of one write; one that asks for another write gets a Conflict.
void write_once(Task& task, const format::large::UploadId& upload, port::PutRequest request);

}  // namespace starling::gateway::large
