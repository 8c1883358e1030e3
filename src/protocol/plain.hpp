#pragma once

#include "protocol/method.hpp"

/// The methods of plain keys, and the options that the other families share with them.
namespace starling::protocol {

inline constexpr std::size_t value_bytes_max = std::size_t{8} * 1024 * 1024;
inline constexpr std::size_t batch_items_max = 1000;
inline constexpr std::uint64_t ttl_ms_max = std::uint64_t{36'525} * 24 * 60 * 60 * 1000;

// clang-format off
inline constexpr Option key{.name = "key", .type = Type::bytes, .since = "0.1.0", .help = "The key", .http = "key",
    .noun = "a key"};
inline constexpr Option value{.name = "value", .type = Type::bytes, .since = "0.1.0", .help = "The value",
    .max = value_bytes_max, .http = "value", .noun = "a value"};
inline constexpr Option keys{.name = "keys", .type = Type::list, .since = "0.1.0", .help = "The keys",
    .max = batch_items_max, .noun = "the keys"};
inline constexpr Option items{.name = "items", .type = Type::list, .since = "0.1.0",
    .help = "Arrays of a key, a value and optionally a context", .max = batch_items_max};
inline constexpr Option bucket{.name = "bucket", .type = Type::bytes, .since = "0.1.0",
    .help = "The namespace of the key; the empty one by default", .http = "bucket", .flag = "--bucket"};
inline constexpr Option r{.name = "r", .type = Type::level, .since = "0.1.0",
    .help = "How many replicas must answer a read; a majority unless configured otherwise", .http = "r", .flag = "-r"};
inline constexpr Option w{.name = "w", .type = Type::level, .since = "0.1.0",
    .help = "How many replicas must have a write; a majority unless configured otherwise", .http = "w", .flag = "-w"};
inline constexpr Option timeout_ms{.name = "timeout_ms", .type = Type::duration, .since = "0.1.0",
    .help = "How long the node may take; by default 2 s, and 30 s for a watch or a ring change", .min = 1,
    .max = 60'000, .http = "timeout"};
inline constexpr Option context{.name = "context", .type = Type::opaque, .since = "0.1.0",
    .help = "Replace only the values that this context covers", .flag = "--context"};
inline constexpr Option request_id{.name = "request_id", .type = Type::request_id, .since = "0.1.0",
    .help = "Identifies a write across retries", .http = "request_id"};
inline constexpr Option retry_age_ms{.name = "retry_age_ms", .type = Type::duration, .since = "0.4.0",
    .help = "On a retry, the time since the first attempt was sent. It needs request_id", .max = ttl_ms_max,
    .http = "retry_age", .feature = "kv.retry_age"};
inline constexpr Option ttl_ms{.name = "ttl_ms", .type = Type::ttl, .since = "0.4.0",
    .help = "Expire after this time; without it, the bucket's default applies", .max = ttl_ms_max, .http = "ttl",
    .flag = "--ttl", .never_ignored = true, .feature = "kv.touch"};
inline constexpr Option expires_ms{.name = "expires_ms", .type = Type::number, .since = "0.4.0",
    .help = "When the value expires, in milliseconds since 1970. If that time has passed, the write still replaces "
            "older values", .min = 1, .excludes = &ttl_ms, .never_ignored = true, .feature = "kv.touch"};
inline constexpr Option replace{.name = "replace", .type = Type::flag, .since = "0.4.0",
    .help = "Overwrite every value in one request: the last write wins", .http = "replace", .flag = "--replace",
    .excludes = &context, .never_ignored = true, .feature = "kv.touch"};
inline constexpr Option content_type{.name = "content_type", .type = Type::bytes, .since = "0.3.0",
    .help = "Stored with the value, and returned with it; at most 32 KiB"};
inline constexpr Option sloppy{.name = "sloppy", .type = Type::flag, .since = "0.1.0",
    .help = "Use fallback nodes if too few replicas are reachable", .http = "sloppy", .flag = "--sloppy"};
inline constexpr Option trace{.name = "trace", .type = Type::flag, .since = "0.2.0",
    .help = "Show each node's steps and their timing", .flag = "--trace"};
inline constexpr Option large{.name = "large", .type = Type::flag, .since = "0.2.0",
    .help = "The client can read large values"};
inline constexpr Option raw{.name = "raw", .type = Type::flag, .since = "0.3.0",
    .help = "Return the bytes of the value, whatever the Accept header says"};
inline constexpr Option other_kind{.name = "other_kind", .type = Type::flag, .since = "0.5.0",
    .help = "If a plain key is absent, report whether an atomic key has the same name, and vice versa",
    .http = "other_kind"};
inline constexpr Option for_write{.name = "for_write", .type = Type::level_or_flag, .since = "0.5.0",
    .help = "The read fetches the context for a write with this w. If no majority answers, it settles for w replicas",
    .http = "for_write"};
inline constexpr Option prefix{.name = "prefix", .type = Type::bytes, .since = "0.1.0",
    .help = "Only keys with this prefix", .http = "prefix", .flag = "--prefix"};
inline constexpr Option cursor{.name = "cursor", .type = Type::opaque, .since = "0.1.0",
    .help = "Continue from this cursor, which the previous page returned", .http = "after"};
inline constexpr Option limit{.name = "limit", .type = Type::number, .since = "0.1.0",
    .help = "The maximum number of items in a page", .min = 1, .max = batch_items_max, .fallback = 100,
    .http = "limit"};
inline constexpr Option keys_only{.name = "keys_only", .type = Type::flag, .since = "0.1.0", .help = "Omit the values",
    .http = "keys"};
inline constexpr Option versions{.name = "versions", .type = Type::flag, .since = "0.4.0",
    .help = "With keys_only, keep each key's context, or its version and times"};

inline constexpr Options read_options{&bucket, &r, &timeout_ms, &large, &trace, &other_kind, &for_write};
inline constexpr Options write_options{&w, &timeout_ms, &request_id, &retry_age_ms, &sloppy, &trace};
inline constexpr Options put_options{{&context, &content_type, &ttl_ms, &expires_ms, &replace}, write_options};
inline constexpr Options page_options{&cursor, &limit, &keys_only, &versions, &r, &timeout_ms};

inline constexpr Method plain_methods[]{
  {.name = "kv.get", .since = "0.1.0", .permission = Permission::read, .effect = Effect::reads,
   .target = Target::replica, .help = "Read a key's values and context", .parameters = {&key}, .options = read_options,
   .result = "Read",
   .routes = {{{"GET", "HEAD"}, "/v1/kv/{key}", Format::value, &raw},
              {{"GET", "HEAD"}, "/get", Format::value, &raw, true},
              answering("Entry", {{"GET", "HEAD"}, "/v2/kv/{key}", Format::value}),
              {{"GET", "HEAD"}, "/v2/raw/{key}", Format::value}}, .text_verb = "get", .one_step = true},
  {.name = "kv.put", .since = "0.1.0", .permission = Permission::write, .effect = Effect::by_request_id,
   .target = Target::replica, .help = "Write a value", .parameters = {&key, &value},
   .options = {{&bucket}, put_options}, .result = "Written",
   .routes = {{{"PUT", "POST"}, "/v1/kv/{key}", Format::value},
              {{"GET", "PUT", "POST"}, "/put", Format::value, {}, true},
              answering("EntryWritten", {{"PUT", "POST"}, "/v2/kv/{key}", Format::value})},
   .text_verb = "put", .one_step = true},
  {.name = "kv.delete", .since = "0.1.0", .permission = Permission::write, .effect = Effect::by_request_id,
   .target = Target::replica, .help = "Delete a key's values", .parameters = {&key},
   .options = {{&bucket, &context}, write_options}, .result = "Written",
   .routes = {{{"DELETE"}, "/v1/kv/{key}", Format::value},
              answering("EntryWritten", {{"DELETE"}, "/v2/kv/{key}", Format::value})},
   .text_verb = "del", .one_step = true},
  {.name = "kv.touch", .since = "0.4.0", .permission = Permission::write, .effect = Effect::by_request_id,
   .target = Target::replica, .help = "Change when a key expires", .parameters = {&key, &ttl_ms},
   .options = {&bucket, &ttl_ms, &w, &timeout_ms, &request_id, &retry_age_ms}, .result = "Touched",
   .routes = {{{"PATCH"}, "/v1/kv/{key}", Format::result},
              answering("Touched", {{"PATCH"}, "/v2/kv/{key}", Format::result})}, .strict = true},
  {.name = "kv.exists", .since = "0.1.0", .permission = Permission::read, .effect = Effect::reads,
   .target = Target::replica, .help = "Check whether a key exists", .parameters = {&key},
   .options = {&bucket, &r, &timeout_ms}, .result = "Flag", .one_step = true},
  {.name = "kv.mget", .since = "0.1.0", .permission = Permission::read, .effect = Effect::reads,
   .target = Target::member, .help = "Read many keys", .parameters = {&keys}, .options = read_options,
   .result = "Array<[Error, Read]>",
   .routes = {{{"POST"}, "/v1/batch/get", Format::batch, &trace}, {{"POST"}, "/fetch", Format::pairs, {}, true},
              {{"POST"}, "/query", Format::pairs, {}, true},
              answering("BatchEntry", {{"POST"}, "/v2/batch/get", Format::batch, &trace})}},
  {.name = "kv.mput", .since = "0.1.0", .permission = Permission::write, .effect = Effect::by_request_id,
   .target = Target::member, .help = "Write many keys", .parameters = {&items},
   .options = {{&bucket, &ttl_ms, &replace}, write_options}, .result = "Array<[Error, Written]>",
   .routes = {{{"POST"}, "/v1/batch/put", Format::batch}, {{"PUT", "POST"}, "/set", Format::pairs, {}, true},
              answering("BatchEntryWritten", {{"POST"}, "/v2/batch/put", Format::batch})}},
  {.name = "kv.mdelete", .since = "0.2.0", .permission = Permission::write, .effect = Effect::by_request_id,
   .target = Target::member, .help = "Delete many keys", .options = {{&bucket}, write_options},
   .routes = {{{"POST"}, "/v1/batch/delete", Format::batch_delete},
              answering("BatchEntryWritten", {{"POST"}, "/v2/batch/delete", Format::batch_delete})}, .rpc = false},
  {.name = "kv.scan", .since = "0.1.0", .permission = Permission::read, .effect = Effect::reads,
   .target = Target::member, .help = "List the keys of a bucket", .options = {{&bucket, &prefix}, page_options},
   .result = "Page",
   .routes = {{{"GET", "HEAD"}, "/v1/kv", Format::listing}, {{"GET"}, "/fetch", Format::pairs, {}, true},
              answering("EntryPage", {{"GET", "HEAD"}, "/v2/kv", Format::listing})}},
  {.name = "kv.scan_all", .since = "0.2.0", .permission = Permission::read, .effect = Effect::reads,
   .target = Target::member, .help = "List the keys of all buckets, which needs read_all", .options = page_options,
   .result = "Page"},
};
// clang-format on

}  // namespace starling::protocol
