#pragma once

#include <vector>

#include "format/large/entry.hpp"
#include "gateway/tasks/task.hpp"

/// Finds unfinished uploads and deletes their chunks.
namespace starling::gateway::large {

/// Returns whether one of the values consists of the upload's chunks.
bool refers_to(const port::GetReply& read, const format::large::UploadId& upload);

/// An upload whose entry forbids a commit.
struct ClosedUpload {
  format::large::UploadId id;
  format::large::Entry entry;
  std::vector<Bytes> siblings;  ///< of the entry, as stored
  port::QuorumLevel r;          ///< for reading chunks and the entry
};
/// Deletes the chunks, last first, and fails as soon as a commit or restore has written the entry.
///
/// Each chunk is read before the entry is checked, and deleted with the context of that read. A restore writes the
/// entry before any chunk, so no delete covers a chunk of a restore, however late it arrives.
void delete_chunks(Task& task, const ClosedUpload& upload, const Then<>& then);

/// Closes an uncommitted upload, deletes its chunks and finishes the task. The entry stays for the sweep, which deletes
/// chunks that were still in flight. A committed upload keeps its chunks; unless `must_exist`, it is closed too.
void abort_upload(Task& task, const format::large::UploadId& upload, bool must_exist);
/// Finishes the task with the uploads that abort_upload() accepts.
void list_uploads(Task& task, bool recent);

}  // namespace starling::gateway::large
