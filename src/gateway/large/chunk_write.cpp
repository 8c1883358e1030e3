#include "gateway/large/chunk_write.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/hash.hpp"
#include "format/large/chunks.hpp"

namespace starling::gateway::large {

namespace {

ring::BucketDefaults defaults_of(const Task& task, const ring::Key& key) {
  const auto& buckets = task.gateway().access.buckets();
  const auto found = buckets.find(key.bucket());
  return found == buckets.end() ? ring::BucketDefaults() : found->second;
}

}  // namespace

void use_bucket_level(Task& task, const ring::Key& key) {
  if (task.write_level == QuorumLevel()) task.write_level = defaults_of(task, key).w;
}

std::uint64_t request_id_of(const ring::Key& chunk, BytesView value) {
  return std::max<std::uint64_t>(1, hash64(fmt::format("{:x}/{:x}", hash64(chunk.bytes), hash64(value))));
}

port::PutRequest chunk_write(const Task& task, const UploadToken& token, std::uint64_t number, Bytes value) {
  const ring::BucketDefaults defaults = defaults_of(task, token.key);
  port::PutRequest put{.key = format::large::key_of_chunk(token.upload, number),
                       .value = std::move(value),
                       .w = task.options().w != QuorumLevel() ? task.options().w : defaults.w,
                       .compress = defaults.compress};
  put.request_id = request_id_of(put.key, put.value);
  return put;
}

}  // namespace starling::gateway::large
