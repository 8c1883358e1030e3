#include "gateway/handlers/buckets.hpp"

#include <utility>

namespace starling::gateway {

namespace {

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

}  // namespace starling::gateway
