#include "gateway/buckets.hpp"

#include <array>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "wire/msgpack_reader.hpp"

namespace starling::gateway {

namespace {

std::string_view conflicts_name(bool replace) { return replace ? "latest" : "siblings"; }

std::string level_name(QuorumLevel level) {
  constexpr std::array names{"default", "one", "quorum", "all"};
  if (level.kind == QuorumLevel::Kind::number) return std::to_string(level.number);
  return names.at(std::to_underlying(level.kind));
}

std::optional<QuorumLevel> read_default_level(Arguments& arguments, std::string_view name) {
  const BytesView encoded = arguments.option(name);
  if (encoded.empty()) return std::nullopt;
  return wire::Reader(encoded).bytes() == "default" ? QuorumLevel() : arguments.level(name);
}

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

}  // namespace

Action decode_bucket_list(Arguments& arguments) {
  return op::Direct{port::BucketsRequest{arguments.flag("defaults_only"), arguments.timeout()}};
}

Action decode_bucket_set(Arguments& arguments) {
  port::PolicyRequest request;
  request.timeout = arguments.timeout();
  request.change.kind = ring::PolicyChange::Kind::set_bucket;
  ring::BucketChange& change = request.change.bucket;
  change.bucket = arguments.bytes(arguments.positional(0), "a bucket's name");
  if (const auto conflicts = arguments.bytes_option("conflicts")) {
    change.replace = *conflicts == conflicts_name(true);
    if (*conflicts != conflicts_name(*change.replace))
      arguments.fail(ErrorCode::invalid,
                     fmt::format("conflicts must be 'latest' or 'siblings', not {}", gateway::quoted(*conflicts)));
  }
  change.ttl_ms = arguments.ttl_ms();
  change.r = read_default_level(arguments, "r");
  change.w = read_default_level(arguments, "w");
  return op::Direct{std::move(request)};
}

void pack_default_level(Fields& fields, std::string_view name, QuorumLevel level) {
  if (level.kind == QuorumLevel::Kind::number) return fields.natural(name, level.number);
  if (level != QuorumLevel()) fields.text(name, level_name(level));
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
                              (defaults.w != QuorumLevel()));
    fields.bytes("name", name);
    if (reply.sizes) {
      fields.natural("keys", size.keys);
      fields.natural("bytes", size.bytes);
    }
    fields.text("conflicts", conflicts_name(defaults.replace));
    if (defaults.ttl_ms != 0) fields.natural("ttl_ms", defaults.ttl_ms);
    pack_default_level(fields, "r", defaults.r);
    pack_default_level(fields, "w", defaults.w);
  }
}

std::string summary_of(const ring::BucketChange& change) {
  std::string text = change.bucket;
  if (change.replace) text += fmt::format(" conflicts={}", conflicts_name(*change.replace));
  if (change.ttl_ms) text += fmt::format(" ttl_ms={}", *change.ttl_ms);
  if (change.r) text += " r=" + level_name(*change.r);
  if (change.w) text += " w=" + level_name(*change.w);
  return text;
}

}  // namespace starling::gateway
