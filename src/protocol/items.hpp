#pragma once

#include "protocol/atomic.hpp"

/// The methods of sorted collections.
namespace starling::protocol {

inline constexpr std::size_t item_value_bytes_max = std::size_t{1024} * 1024;

// clang-format off
inline constexpr Option collection{.name = "collection", .type = Type::bytes, .since = "0.5.0",
    .help = "The name of the collection", .http = "collection", .never_ignored = true, .noun = "a collection"};
inline constexpr Option item_value{.name = "value", .type = Type::bytes, .since = "0.5.0",
    .help = "The value of an item", .max = item_value_bytes_max, .noun = "a value"};
inline constexpr Option range_start{.name = "start", .type = Type::bytes, .since = "0.5.0",
    .help = "The range begins at this sort key, and includes it", .http = "start", .flag = "--start"};
inline constexpr Option range_end{.name = "end", .type = Type::bytes, .since = "0.5.0",
    .help = "The range ends before this sort key", .http = "end", .flag = "--end"};
inline constexpr Option reverse{.name = "reverse", .type = Type::flag, .since = "0.5.0",
    .help = "Begin with the highest sort key", .http = "reverse", .flag = "--reverse"};
inline constexpr Option position{.name = "position", .type = Type::opaque, .since = "0.5.0",
    .help = "Resume from this position, which an earlier watch returned", .http = "position", .flag = "--position"};
inline constexpr Option from_now{.name = "from_now", .type = Type::flag, .since = "0.5.0",
    .help = "Skip the items that exist already", .http = "from_now", .flag = "--from-now", .excludes = &position};

inline constexpr Options range_options{&bucket, &prefix, &range_start, &range_end, &r, &timeout_ms};

inline constexpr Method item_methods[]{
  {.name = "item.query", .since = "0.5.0", .permission = Permission::read, .effect = Effect::reads,
   .target = Target::replica, .help = "Read a range of a collection in order", .parameters = {&collection},
   .options = {{&reverse, &cursor, &limit, &keys_only, &versions}, range_options}, .result = "Page",
   .routes = {{{"GET", "HEAD"}, "/v1/items", Format::listing},
              answering("EntryPage", {{"GET", "HEAD"}, "/v2/items", Format::listing})}, .strict = true},
  {.name = "item.put", .since = "0.5.0", .permission = Permission::write, .effect = Effect::by_request_id,
   .target = Target::replica, .help = "Write an item", .parameters = {&collection, &key, &item_value},
   .options = {{&bucket, &if_version, &if_absent}, put_options}, .result = "Written or AtomicWritten",
   .routes = {{{"PUT", "POST"}, "/v1/items/{key}", Format::value},
              answering("EntryWritten", {{"PUT", "POST"}, "/v2/items/{key}", Format::value})}, .strict = true},
  {.name = "item.get", .since = "0.5.0", .permission = Permission::read, .effect = Effect::reads,
   .target = Target::replica, .help = "Read an item's values and context", .parameters = {&collection, &key},
   .options = {&bucket, &r, &timeout_ms, &trace, &for_write}, .result = "Read",
   .routes = {{{"GET", "HEAD"}, "/v1/items/{key}", Format::value, &raw},
              answering("Entry", {{"GET", "HEAD"}, "/v2/items/{key}", Format::value})},
   .strict = true, .one_step = true},
  {.name = "item.delete", .since = "0.5.0", .permission = Permission::write, .effect = Effect::by_request_id,
   .target = Target::replica, .help = "Delete an item's values", .parameters = {&collection, &key},
   .options = {{&bucket, &context, &if_version}, write_options}, .result = "Written or AtomicWritten",
   .routes = {{{"DELETE"}, "/v1/items/{key}", Format::value},
              answering("EntryWritten", {{"DELETE"}, "/v2/items/{key}", Format::value})}, .strict = true},
  {.name = "item.touch", .since = "0.5.0", .permission = Permission::write, .effect = Effect::by_request_id,
   .target = Target::replica, .help = "Change when an item expires", .parameters = {&collection, &key, &ttl_ms},
   .options = {&bucket, &ttl_ms, &w, &timeout_ms, &request_id, &retry_age_ms}, .result = "Touched",
   .routes = {{{"PATCH"}, "/v1/items/{key}", Format::result},
              answering("Touched", {{"PATCH"}, "/v2/items/{key}", Format::result})}, .strict = true},
  {.name = "item.mput", .since = "0.5.0", .permission = Permission::write, .effect = Effect::by_request_id,
   .target = Target::replica, .help = "Write many items of a collection", .parameters = {&collection, &items},
   .options = {{&bucket, &ttl_ms, &replace}, write_options}, .result = "Array<[Error, Written]>",
   .routes = {{{"POST"}, "/v1/batch/items", Format::batch},
              answering("BatchEntryWritten", {{"POST"}, "/v2/batch/items", Format::batch})}, .strict = true},
  {.name = "item.count", .since = "0.5.0", .permission = Permission::read, .effect = Effect::reads,
   .target = Target::replica, .help = "Count the items of a range", .parameters = {&collection},
   .options = {{&cursor}, range_options}, .result = "ItemCount",
   .routes = {{{"GET"}, "/v1/collections/count", Format::listing},
              answering("ItemCount", {{"GET"}, "/v2/collections/count", Format::listing})}, .strict = true},
  {.name = "item.delete_range", .since = "0.5.0", .permission = Permission::write, .effect = Effect::once,
   .target = Target::replica, .help = "Delete the items of a range", .parameters = {&collection},
   .options = {{&cursor, &w}, range_options}, .result = "ItemsDeleted",
   .routes = {{{"DELETE"}, "/v1/items", Format::listing},
              answering("ItemsDeleted", {{"DELETE"}, "/v2/items", Format::listing})}, .strict = true},
  {.name = "item.watch", .since = "0.5.0", .permission = Permission::read, .effect = Effect::reads,
   .target = Target::replica, .help = "Wait for changes to a range", .parameters = {&collection},
   .options = {{&position, &from_now, &limit, &keys_only, &versions}, range_options}, .result = "ItemChanges",
   .routes = {{{"GET"}, "/v1/collections/watch", Format::listing},
              answering("EntryChanges", {{"GET"}, "/v2/collections/watch", Format::listing})}, .strict = true},
  {.name = "item.collections", .since = "0.6.0", .permission = Permission::read, .effect = Effect::reads,
   .target = Target::member, .help = "List the names of a bucket's collections, the shorter ones first",
   .options = {&bucket, &cursor, &limit, &r, &timeout_ms}, .result = "Page",
   .routes = {{{"GET"}, "/v1/collections", Format::listing},
              answering("EntryPage", {{"GET"}, "/v2/collections", Format::listing})}, .strict = true},
  {.name = "item.scan", .since = "0.5.0", .permission = Permission::read, .effect = Effect::reads,
   .target = Target::member, .help = "List the items of all collections of a bucket, in no order",
   .options = {{&bucket}, page_options}, .result = "Page",
   .routes = {{{"GET"}, "/v1/collections/scan", Format::listing},
              answering("EntryPage", {{"GET"}, "/v2/collections/scan", Format::listing})}, .strict = true},
  {.name = "item.scan_all", .since = "0.5.0", .permission = Permission::read, .effect = Effect::reads,
   .target = Target::member, .help = "List the items of all buckets, which needs read_all", .options = page_options,
   .result = "Page", .strict = true},
};
// clang-format on

}  // namespace starling::protocol
