#pragma once

#include "protocol/plain.hpp"

/// The methods of large values.
namespace starling::protocol {

// clang-format off
inline constexpr Option handle{.name = "handle", .type = Type::opaque, .since = "0.2.0",
    .help = "The handle of a large value, from a read"};
inline constexpr Option offset{.name = "offset", .type = Type::number, .since = "0.2.0",
    .help = "The first byte to read", .noun = "an offset"};
inline constexpr Option length{.name = "length", .type = Type::number, .since = "0.2.0",
    .help = "How many bytes to read", .max = value_bytes_max, .noun = "a length"};
inline constexpr Option upload{.name = "upload", .type = Type::opaque, .since = "0.2.0",
    .help = "The token of the upload's last response"};
inline constexpr Option stored{.name = "stored", .type = Type::number, .since = "0.5.0",
    .help = "The offset up to which the client has all acknowledgements"};
inline constexpr Option checksum{.name = "checksum", .type = Type::checksum, .since = "0.5.0",
    .help = "The CRC-32 of the value, up to the end of this piece", .max = UINT32_MAX};
inline constexpr Option recent{.name = "recent", .type = Type::flag, .since = "0.3.0",
    .help = "Only uploads begun in the last two days"};
inline constexpr Option upload_id{.name = "id", .type = Type::bytes, .since = "0.3.0",
    .help = "The id of an upload, as uploads.list shows it"};

inline constexpr Method large_methods[]{
  {.name = "kv.read", .since = "0.2.0", .permission = Permission::read, .effect = Effect::reads,
   .target = Target::transfer, .help = "Read a range of a large value", .parameters = {&handle, &offset, &length},
   .options = {&r, &timeout_ms}, .result = "Bytes",
   .routes = {{{"GET", "HEAD"}, "/v1/large/{value}", Format::value},
              {{"GET", "HEAD"}, "/v2/large/{value}", Format::value}}},
  {.name = "kv.upload_begin", .since = "0.2.0", .permission = Permission::write, .effect = Effect::idempotent,
   .target = Target::member, .help = "Begin an upload", .parameters = {&key}, .options = {&bucket, &w, &timeout_ms},
   .result = "UploadProgress",
   .routes = {{{"POST"}, "/v1/uploads", Format::upload},
              {{"POST"}, "/v2/uploads", Format::upload}}},
  {.name = "kv.upload_write", .since = "0.2.0", .permission = Permission::write, .effect = Effect::idempotent,
   .target = Target::transfer, .help = "Store the next piece of an upload", .parameters = {&upload, &value},
   .options = {&stored, &checksum, &w, &timeout_ms}, .result = "UploadProgress",
   .routes = {{{"PUT"}, "/v1/uploads/{upload}", Format::upload},
              {{"PUT"}, "/v2/uploads/{upload}", Format::upload}}},
  {.name = "kv.upload_find", .since = "0.2.0", .permission = Permission::write, .effect = Effect::reads,
   .target = Target::member, .help = "Find where to resume an upload", .parameters = {&upload},
   .options = {&w, &timeout_ms}, .result = "UploadProgress",
   .routes = {{{"GET", "HEAD"}, "/v1/uploads/{upload}", Format::upload},
              {{"GET", "HEAD"}, "/v2/uploads/{upload}", Format::upload}}},
  {.name = "kv.upload_commit", .since = "0.2.0", .permission = Permission::write, .effect = Effect::by_request_id,
   .target = Target::transfer, .help = "Make an upload its key's value", .parameters = {&upload},
   .options = {{&checksum}, put_options}, .result = "Written",
   .routes = {{{"POST"}, "/v1/uploads/{upload}", Format::value, &checksum},
              answering("EntryWritten", {{"POST"}, "/v2/uploads/{upload}", Format::value, &checksum})}},
  {.name = "kv.upload_abort", .since = "0.2.0", .permission = Permission::write, .effect = Effect::idempotent,
   .target = Target::member, .help = "Give up an upload", .parameters = {&upload}, .options = {&w, &timeout_ms},
   .result = "nil",
   .routes = {{{"DELETE"}, "/v1/uploads/{upload}", Format::upload},
              {{"DELETE"}, "/v2/uploads/{upload}", Format::upload}}},
  {.name = "uploads.list", .since = "0.3.0", .permission = Permission::monitor, .effect = Effect::reads,
   .target = Target::member, .help = "List up to 1,000 unfinished uploads", .options = {&recent},
   .result = "Array<Upload>"},
  {.name = "uploads.abort", .since = "0.3.0", .permission = Permission::admin, .effect = Effect::idempotent,
   .target = Target::member, .help = "Give up any client's upload, and delete its chunks", .parameters = {&upload_id},
   .result = "nil"},
  {.name = "uploads.sweep", .since = "0.3.0", .permission = Permission::admin, .effect = Effect::idempotent,
   .target = Target::node, .help = "Delete the chunks that no value needs; nodes call it themselves", .rpc = false},
};
// clang-format on

}  // namespace starling::protocol
