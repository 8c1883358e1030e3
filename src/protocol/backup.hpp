#pragma once

#include "protocol/atomic.hpp"

/// The methods of backup and restore.
namespace starling::protocol {

// clang-format off
inline constexpr Option partition{.name = "partition", .type = Type::number, .since = "0.1.0",
    .help = "The number of a partition", .max = 4095, .flag = "--partition"};
inline constexpr Option backup_format{.name = "format", .type = Type::number, .since = "0.4.0",
    .help = "The newest backup format that the client writes", .min = 1, .fallback = 1};
inline constexpr Option stored_key{.name = "key", .type = Type::bytes, .since = "0.2.0",
    .help = "The bucket, a zero byte and the key"};
inline constexpr Option state{.name = "state", .type = Type::opaque, .since = "0.2.0",
    .help = "A state as backup.read returned it"};
inline constexpr Option rewind{.name = "rewind", .type = Type::number, .since = "0.2.0",
    .help = "Replace the key's values with the value that has this number in the state, counting from 1", .min = 1,
    .max = integer_max >> 32};
inline constexpr Option beside{.name = "beside", .type = Type::flag, .since = "0.2.0",
    .help = "With rewind: keep the key's values as siblings"};
inline constexpr Option stored_value{.name = "value", .type = Type::bytes, .since = "0.3.0",
    .help = "A value as it is stored, with its envelope", .max = value_bytes_max + 65'536};
inline constexpr Option uncompressed{.name = "uncompressed", .type = Type::flag, .since = "0.5.0",
    .help = "Store the values uncompressed, whatever the bucket's setting"};
inline constexpr Option version_min{.name = "version_min", .type = Type::number, .since = "0.4.0",
    .help = "The lowest version that the restored key may get"};
inline constexpr Option receipts{.name = "receipts", .type = Type::opaque, .since = "0.5.0",
    .help = "Add these receipts, which atomic.scan_all returned, to the key", .max = atomic_value_bytes_max};
inline constexpr Option atomic_type{.name = "type", .type = Type::bytes, .since = "0.5.0",
    .help = "The type of the value: string, hash, set, zset or list"};
inline constexpr Option token_ranges{.name = "ranges", .type = Type::opaque, .since = "0.5.0",
    .help = "Ascending pairs of a first and a last token, each of 8 bytes, little-endian; without it, all tokens"};
inline constexpr Option backup_age_ms{.name = "age_ms", .type = Type::number, .since = "0.5.0",
    .help = "The time since the backup began"};
inline constexpr Option version_time_ms{.name = "time_ms", .type = Type::number, .since = "0.6.0",
    .help = "A time in milliseconds since 1970", .max = integer_max >> 10};
inline constexpr Option history_clock{.name = "clock", .type = Type::opaque, .since = "0.7.0",
    .help = "The writes that count as restored or replaced, in the form of a page's clock", .max = value_bytes_max};
inline constexpr Option history_required{.name = "required", .type = Type::opaque, .since = "0.7.0",
    .help = "The ids of the restored values, which the replicas must have", .max = value_bytes_max};
inline constexpr Option history_final{.name = "final", .type = Type::flag, .since = "0.7.0",
    .help = "Refuse later joins and links from that history"};

inline constexpr Method backup_methods[]{
  {.name = "backup.read", .since = "0.2.0", .permission = Permission::backup, .effect = Effect::reads,
   .target = Target::replica, .help = "Read the stored states of a partition", .parameters = {&partition},
   .options = {&cursor, &limit, &backup_format, &r, &timeout_ms}, .result = "StoredPage"},
  {.name = "backup.summary", .since = "0.5.0", .permission = Permission::backup, .effect = Effect::reads,
   .target = Target::replica, .help = "Read each replica's hashes of a partition", .parameters = {&partition},
   .options = {&r, &timeout_ms}, .result = "Summaries", .strict = true},
  {.name = "backup.read_ranges", .since = "0.5.0", .permission = Permission::backup, .effect = Effect::reads,
   .target = Target::replica, .help = "Read parts of a partition, with the states of atomic keys",
   .parameters = {&partition}, .options = {&token_ranges, &cursor, &limit, &r, &timeout_ms},
   .result = "StoredPage", .strict = true},
  {.name = "backup.finished", .since = "0.5.0", .permission = Permission::backup, .effect = Effect::idempotent,
   .target = Target::member, .help = "Record a complete backup, for the status",
   .options = {&backup_age_ms, &timeout_ms}, .result = "nil", .strict = true},
  {.name = "backup.raise_versions", .since = "0.6.0", .permission = Permission::admin, .effect = Effect::idempotent,
   .target = Target::cluster, .help = "Give all later atomic writes higher versions than a new key gets at this time",
   .parameters = {&version_time_ms}, .options = {&timeout_ms}, .result = "PolicyChange", .strict = true},
  {.name = "backup.close", .since = "0.7.0", .permission = Permission::backup, .effect = Effect::idempotent,
   .target = Target::member, .help = "Let a partition free the keys that were restored from another cluster",
   .parameters = {&partition, &history_clock, &history_required}, .options = {&history_final, &timeout_ms},
   .result = "nil", .strict = true},
  {.name = "backup.write", .since = "0.2.0", .permission = Permission::backup, .effect = Effect::by_request_id,
   .target = Target::replica, .help = "Restore a stored state", .parameters = {&stored_key, &state},
   .options = {&rewind, &beside, &uncompressed, &w, &timeout_ms, &request_id}, .result = "Written"},
  {.name = "backup.get", .since = "0.3.0", .permission = Permission::backup, .effect = Effect::reads,
   .target = Target::replica, .help = "Read the stored state of a key", .parameters = {&stored_key},
   .options = {&r, &timeout_ms}, .result = "StoredState"},
  {.name = "backup.put", .since = "0.3.0", .permission = Permission::backup, .effect = Effect::by_request_id,
   .target = Target::replica, .help = "Write a value as it is stored", .parameters = {&stored_key, &stored_value},
   .options = {&context, &expires_ms, &uncompressed, &w, &timeout_ms, &request_id}, .result = "Written"},
  {.name = "backup.atomic_put", .since = "0.4.0", .permission = Permission::backup, .effect = Effect::by_request_id,
   .target = Target::proposer, .help = "Restore an atomic key", .parameters = {&key, &atomic_value},
   .options = {{&if_version, &version_min, &ttl_ms, &keep_ttl, &expires_ms, &receipts, &atomic_type},
               atomic_write_options}, .result = "AtomicWritten", .strict = true},
  {.name = "backup.atomic_get", .since = "0.5.0", .permission = Permission::backup, .effect = Effect::reads,
   .target = Target::proposer, .help = "Read an atomic key with its deadline and receipts", .parameters = {&key},
   .options = {&bucket, &in_collection, &timeout_ms}, .result = "AtomicState", .strict = true},
  {.name = "backup.delete", .since = "0.5.0", .permission = Permission::backup, .effect = Effect::by_request_id,
   .target = Target::replica, .help = "Delete a key that a backup lacks", .parameters = {&stored_key},
   .options = {&context, &w, &timeout_ms, &request_id}, .result = "Written"},
  {.name = "backup.atomic_delete", .since = "0.5.0", .permission = Permission::backup, .effect = Effect::by_request_id,
   .target = Target::proposer, .help = "Delete an atomic key that a backup lacks", .parameters = {&key},
   .options = {{&if_version}, atomic_write_options}, .result = "AtomicWritten", .strict = true},
};
// clang-format on

}  // namespace starling::protocol
