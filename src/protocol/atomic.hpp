#pragma once

#include "protocol/plain.hpp"

/// The methods of atomic keys.
namespace starling::protocol {

inline constexpr std::size_t atomic_value_bytes_max = std::size_t{1024} * 1024;

// clang-format off
inline constexpr Option atomic_value{.name = "value", .type = Type::bytes, .since = "0.4.0",
    .help = "The value of an atomic key", .max = atomic_value_bytes_max};
inline constexpr Option addend{.name = "integer", .type = Type::integer, .since = "0.4.0", .help = "The number to add",
    .http = "add"};
inline constexpr Option version{.name = "version", .type = Type::number, .since = "0.5.0",
    .help = "The version that the client knows; 0 for an absent key", .http = "version"};
inline constexpr Option if_version{.name = "if_version", .type = Type::number, .since = "0.4.0",
    .help = "Only if the key has this version", .flag = "--if-version", .never_ignored = true};
inline constexpr Option if_absent{.name = "if_absent", .type = Type::flag, .since = "0.4.0",
    .help = "Only if the key does not exist", .flag = "--if-absent", .excludes = &if_version, .never_ignored = true};
inline constexpr Option if_value{.name = "if_value", .type = Type::bytes, .since = "0.5.0",
    .help = "Delete the key only if it has this value. If the value is waiting in the key's queue, cancel that wait",
    .max = atomic_value_bytes_max, .http = "if_value", .never_ignored = true};
inline constexpr Option keep_ttl{.name = "keep_ttl", .type = Type::flag, .since = "0.4.0",
    .help = "Keep the key's deadline", .http = "keep_ttl", .flag = "--keep-ttl", .flag_excludes = &ttl_ms,
    .never_ignored = true};
inline constexpr Option queue_ms{.name = "queue_ms", .type = Type::duration, .since = "0.5.0",
    .help = "With if_absent: if the key exists, keep the value in the key's queue for this long, to be stored when "
            "its turn comes", .min = 1, .max = 60'000, .http = "queue", .never_ignored = true};
inline constexpr Option in_collection{.name = "collection", .type = Type::bytes, .since = "0.6.0",
    .help = "The key is an atomic item of this collection", .http = "collection", .flag = "--collection",
    .feature = "item.atomic", .noun = "a collection"};
inline constexpr Option with_receipts{.name = "receipts", .type = Type::flag, .since = "0.5.0",
    .help = "Add each key's receipts, and the atomic items, for a backup", .excludes = &keys_only};

inline constexpr Options atomic_write_options{&bucket, &in_collection, &timeout_ms, &request_id, &retry_age_ms};

inline constexpr Method atomic_methods[]{
  {.name = "atomic.get", .since = "0.4.0", .permission = Permission::read, .effect = Effect::reads,
   .target = Target::proposer, .help = "Read an atomic key", .parameters = {&key},
   .options = {&bucket, &in_collection, &timeout_ms, &request_id, &other_kind}, .result = "AtomicState",
   .routes = {{{"GET", "HEAD"}, "/v1/atomic/{key}", Format::atomic},
              answering("AtomicEntry", {{"GET", "HEAD"}, "/v2/atomic/{key}", Format::atomic})},
   .strict = true, .one_step = true},
  {.name = "atomic.put", .since = "0.4.0", .permission = Permission::write, .effect = Effect::by_request_id,
   .target = Target::proposer, .help = "Write an atomic key", .parameters = {&key, &atomic_value},
   .options = {{&if_version, &if_absent, &ttl_ms, &keep_ttl, &queue_ms}, atomic_write_options},
   .result = "AtomicWritten",
   .routes = {{{"PUT"}, "/v1/atomic/{key}", Format::atomic},
              answering("AtomicEntryWritten", {{"PUT"}, "/v2/atomic/{key}", Format::atomic})},
   .strict = true, .one_step = true},
  {.name = "atomic.add", .since = "0.4.0", .permission = Permission::write, .effect = Effect::by_request_id,
   .target = Target::proposer, .help = "Add to a counter", .parameters = {&key, &addend},
   .options = {{&ttl_ms}, atomic_write_options}, .result = "Counter",
   .routes = {{{"POST"}, "/v1/atomic/{key}", Format::atomic},
              answering("Sum", {{"POST"}, "/v2/atomic/{key}", Format::atomic})}, .strict = true, .one_step = true},
  {.name = "atomic.delete", .since = "0.4.0", .permission = Permission::write, .effect = Effect::by_request_id,
   .target = Target::proposer, .help = "Delete an atomic key", .parameters = {&key},
   .options = {{&if_version, &if_value}, atomic_write_options}, .result = "AtomicWritten",
   .routes = {{{"DELETE"}, "/v1/atomic/{key}", Format::atomic},
              answering("AtomicEntryWritten", {{"DELETE"}, "/v2/atomic/{key}", Format::atomic})},
   .strict = true, .one_step = true},
  {.name = "atomic.watch", .since = "0.5.0", .permission = Permission::read, .effect = Effect::reads,
   .target = Target::proposer, .help = "Wait until an atomic key has another version", .parameters = {&key, &version},
   .options = {&bucket, &in_collection, &timeout_ms}, .result = "AtomicState",
   .routes = {{{"GET", "HEAD"}, "/v1/watch/{key}", Format::atomic},
              answering("AtomicEntry", {{"GET", "HEAD"}, "/v2/watch/{key}", Format::atomic})}, .strict = true},
  {.name = "atomic.scan", .since = "0.4.0", .permission = Permission::read, .effect = Effect::reads,
   .target = Target::member, .help = "List the atomic keys of a bucket",
   .options = {{&bucket, &prefix, &request_id}, page_options}, .result = "AtomicPage",
   .routes = {{{"GET", "HEAD"}, "/v1/atomic", Format::listing},
              answering("AtomicEntryPage", {{"GET", "HEAD"}, "/v2/atomic", Format::listing})}, .strict = true},
  {.name = "atomic.scan_all", .since = "0.4.0", .permission = Permission::read, .effect = Effect::reads,
   .target = Target::member, .help = "List the atomic keys of all buckets, which needs read_all",
   .options = {{&with_receipts}, page_options}, .result = "AtomicPage", .strict = true},
};
// clang-format on

}  // namespace starling::protocol
