#include "gateway/handlers/buckets.hpp"

#include <map>
#include <utility>

#include <fmt/format.h>

namespace starling::gateway {

namespace {

/// Returns why the list is incomplete, or nothing.
std::string warning_of(const port::BucketsReply& reply) {
  if (reply.partitions_missing > 0)
    return fmt::format(
        "buckets may be missing, because no replica has reported {} of the partitions: start or upgrade the other "
        "nodes",
        reply.partitions_missing);
  if (!reply.truncated) return {};
  return fmt::format("only the {} largest buckets are measured: 'kvcli count BUCKET' counts any other",
                     wire::listed_buckets_max);
}

Action decode_bucket_list(Arguments& arguments, Options& options) {
  return op::Direct{port::BucketsRequest{arguments.flag(protocol::defaults_only), options.timeout}};
}

Action decode_bucket_audit(Arguments& arguments, Options&) {
  arguments.key("any");  // checks the bucket
  return op::Audit{arguments.bytes(protocol::audited_action) == "clear", Bytes(arguments.bytes(protocol::bucket)),
                   Bytes(arguments.bytes(protocol::prefix))};
}

Action decode_bucket_set(Arguments& arguments, Options& options) {
  port::PolicyRequest request{.timeout = options.timeout};
  request.change.kind = ring::PolicyChange::Kind::set_bucket;
  ring::BucketChange& change = request.change.bucket;
  change.bucket = arguments.bytes(protocol::bucket_name);
  if (arguments.has(protocol::conflicts)) change.replace = arguments.bytes(protocol::conflicts) == conflicts_name(true);
  change.ttl_ms = arguments.optional<std::uint64_t>(protocol::default_ttl_ms);
  if (arguments.has(protocol::default_r)) change.r = arguments.level(protocol::default_r);
  if (arguments.has(protocol::default_w)) change.w = arguments.level(protocol::default_w);
  if (arguments.has(protocol::compression))
    change.compress = arguments.bytes(protocol::compression) == compression_name(true);
  if (arguments.has(protocol::item_kind)) change.atomic_items = arguments.bytes(protocol::item_kind) == "atomic";
  return op::Direct{std::move(request)};
}

}  // namespace

std::span<const Handler> bucket_handlers() {
  static constexpr Handler handlers[]{
      {protocol::method("bucket.list"), decode_bucket_list},
      {protocol::method("bucket.set"), decode_bucket_set},
      {protocol::method("bucket.audit"), decode_bucket_audit},
  };
  return handlers;
}

void pack_buckets(wire::Packer& packer, const port::BucketsReply& reply) {
  std::map<BytesView, std::pair<ring::BucketDefaults, wire::BucketSize>> buckets;
  for (const auto& [name, defaults] : reply.defaults) buckets[name].first = defaults;
  if (reply.sizes)
    for (const wire::BucketSize& size : *reply.sizes) buckets[size.name].second = size;
  const std::string warning = warning_of(reply);
  Fields list(packer, warning.empty() ? 1 : 2);
  if (!warning.empty()) list.text("warning", warning);
  list.array("buckets", buckets.size());
  for (const auto& [name, bucket] : buckets) {
    const auto& [defaults, size] = bucket;
    Fields fields(packer, (reply.sizes ? 4 : 2) + (defaults.ttl_ms != 0) + (defaults.r != QuorumLevel()) +
                              (defaults.w != QuorumLevel()) + !defaults.compress + defaults.atomic_items +
                              (size.items != 0));
    fields.bytes("name", name);
    if (reply.sizes) {
      fields.natural("keys", size.keys);
      fields.natural("bytes", size.bytes);
      if (size.items != 0) fields.natural("items", size.items);
    }
    fields.text("conflicts", conflicts_name(defaults.replace));
    if (defaults.ttl_ms != 0) fields.natural("ttl_ms", defaults.ttl_ms);
    pack_default_level(fields, "r", defaults.r);
    pack_default_level(fields, "w", defaults.w);
    if (!defaults.compress) fields.text("compression", compression_name(false));
    if (defaults.atomic_items) fields.boolean("atomic_items", true);
  }
}

}  // namespace starling::gateway
