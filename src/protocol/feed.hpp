#pragma once

#include "protocol/plain.hpp"

/// The method of the change feed.
namespace starling::protocol {

// clang-format off
inline constexpr Option feed_position{.name = "position", .type = Type::opaque, .since = "0.6.0",
    .help = "Resume from this position, which the feed has returned"};
inline constexpr Option feed_from_now{.name = "from_now", .type = Type::flag, .since = "0.6.0",
    .help = "Skip the keys and items that exist already", .http = "from_now", .excludes = &feed_position};
inline constexpr Option feed_token{.name = "token", .type = Type::opaque, .since = "0.7.0",
    .help = "The token of the last batch, in place of its position. The answer may then have `appends`",
    .excludes = &feed_position};
inline constexpr Option feed_bucket{.name = "bucket", .type = Type::bytes, .since = "0.6.0",
    .help = "Only the changes of this bucket; by default those of all, which needs read_all", .http = "bucket"};
inline constexpr Option feed_consumer{.name = "consumer", .type = Type::bytes, .since = "0.6.0",
    .help = "Read as this consumer, for which the cluster keeps the deletes after its position", .http = "consumer"};
inline constexpr Option feed_workers{.name = "workers", .type = Type::number, .since = "0.7.0",
    .help = "The number of readers that share the partitions, each with its own position", .min = 1, .max = 65535,
    .http = "workers", .flag = "--workers"};
inline constexpr Option feed_worker{.name = "worker", .type = Type::number, .since = "0.7.0",
    .help = "Which of these workers this reader is, counting from 0", .max = 65535, .http = "worker", .flag = "--worker"};
inline constexpr Option feed_limit{.name = "limit", .type = Type::number, .since = "0.6.0",
    .help = "The maximum number of changes in a batch", .min = 1, .max = batch_items_max, .fallback = batch_items_max,
    .http = "limit"};

inline constexpr Method feed_methods[]{
  {.name = "feed.read", .since = "0.6.0", .permission = Permission::read, .effect = Effect::reads,
   .target = Target::member, .help = "Wait for changes to any key or item",
   .options = {&feed_position, &feed_from_now, &feed_bucket, &feed_consumer, &feed_limit, &keys_only, &timeout_ms,
               &feed_token, &feed_worker, &feed_workers},
   .result = "FeedBatch", .routes = {answering("EntryFeed", {{"POST"}, "/v2/feed", Format::feed})}, .strict = true},
};
// clang-format on

}  // namespace starling::protocol
