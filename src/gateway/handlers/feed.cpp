// The method of the change feed.

#include "protocol/results/feed.hpp"

#include "gateway/handlers/handler.hpp"
#include "gateway/results/keys.hpp"
#include "gateway/results/ttl.hpp"

namespace starling::gateway {

/// The source of a results::FeedChange.
struct FeedChangeView {
  const port::KeyState& state;
  large::Signer signer;
  bool atomic = ring::is_register(state.key.kind);
  bool is_bare = state.key.kind == ring::KeyKind::atomic && !state.values.empty();  ///< its value has no envelope
  std::optional<ContentTypes> content_types = is_bare ? std::nullopt : types_if_any(state.values);
  std::uint64_t ttl_ms = ttl_of_key(state.ttls_ms);

  friend void pack_as(wire::Packer& packer, results::Array<results::Value> type, const FeedChangeView& change) {
    if (change.is_bare) return pack_as(packer, type, BareValue{change.state.values.front()});
    pack_as(packer, type, StoredValues{change.state.values, &change.signer});
  }
};

namespace {

struct FeedBatchView {
  const port::FeedReply& reply;
  std::vector<FeedChangeView> changes{};
};

void pack_feed_batch(wire::Packer& packer, const Call& call, const Outcome& outcome) {
  FeedBatchView batch{std::get<port::FeedReply>(outcome)};
  for (const port::KeyState& state : batch.reply.changes)
    batch.changes.push_back({state, call.signer(state.key.bytes)});
  pack_as(packer, results::FeedBatch(), batch);
}

Action decode_feed_read(Arguments& arguments, Options&) {
  op::ReadFeed read{.position = Bytes(arguments.bytes(protocol::feed_position)),
                    .consumer = Bytes(arguments.bytes(protocol::feed_consumer)),
                    .from_now = arguments.flag(protocol::feed_from_now),
                    .limit = static_cast<std::uint32_t>(arguments.number(protocol::feed_limit))};
  read.position_token = arguments.bytes(protocol::feed_token);
  if (!read.position_token.empty() && read.from_now)
    arguments.fail(ErrorCode::invalid, "from_now and token exclude each other: send one of them");
  if (arguments.has(protocol::feed_worker) || arguments.has(protocol::feed_workers)) {
    read.share = {static_cast<std::uint32_t>(arguments.number(protocol::feed_worker)),
                  static_cast<std::uint32_t>(arguments.number(protocol::feed_workers))};
    if (!arguments.has(protocol::feed_worker) || read.share.worker >= read.share.workers)
      arguments.fail(ErrorCode::invalid,
                     "give both worker and workers: the workers count from 0, so worker is the lower");
  }
  if (arguments.has(protocol::feed_consumer) && read.consumer.empty())
    arguments.fail(ErrorCode::invalid, "consumer is empty: give a name, or omit it");
  if (arguments.has(protocol::feed_bucket)) {
    read.bucket = arguments.bytes(protocol::feed_bucket);
    arguments.value_or_fail(ring::Key::make(read.bucket, "any"));  // a bucket is valid if some key could have it
  }
  return read;
}

}  // namespace

std::span<const Handler> feed_handlers() {
  static constexpr Handler handlers[]{{protocol::method("feed.read"), decode_feed_read, pack_feed_batch}};
  return handlers;
}

}  // namespace starling::gateway
