#pragma once

#include <cstdint>

#include "gateway/tasks/task.hpp"

namespace starling::gateway::large {

/// Gives the task the write level of the key's bucket, unless the client has named one.
void use_bucket_level(Task& task, const ring::Key& key);

/// Makes the same bytes of the same chunk one write, however often they are sent. Other bytes become a sibling.
std::uint64_t request_id_of(const ring::Key& chunk, BytesView value);

/// Returns the write of an upload's chunk. It has the defaults of the value's bucket, which the core cannot apply,
/// because chunks are in another.
port::PutRequest chunk_write(const Task& task, const UploadToken& token, std::uint64_t number, Bytes value);

}  // namespace starling::gateway::large
