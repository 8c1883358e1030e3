#include "starling/buckets.hpp"

#include "client/fields.hpp"
#include "client/options_map.hpp"
#include "client/policy.hpp"

namespace starling::api {
namespace {

using DefaultsByBucket = std::map<std::string, BucketDefaults>;

Level level_of(wire::Reader& value) {
  if (value.peek() != wire::Kind::bytes) return Level::number(small(value));
  const BytesView word = value.bytes();
  return word == "one" ? Level::one() : word == "quorum" ? Level::quorum() : word == "all" ? Level::all() : Level();
}

std::pair<std::string, BucketDefaults> bucket_of(wire::Reader& map) {
  std::string bucket;
  BucketDefaults defaults;
  read_fields(map, [&](BytesView name, wire::Reader& value) {
    if (name == "name") bucket = value.bytes();
    if (name == "conflicts") defaults.replace = value.bytes() == "latest";
    if (name == "ttl_ms") defaults.ttl = time_to_live(value);
    if (name == "r") defaults.r = level_of(value);
    if (name == "w") defaults.w = level_of(value);
  });
  return {std::move(bucket), defaults};
}

Result<DefaultsByBucket> decode_buckets(wire::Reader result) {
  DefaultsByBucket buckets;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    if (name == "buckets") read_items(value, [&](wire::Reader& item) { buckets.insert(bucket_of(item)); });
  });
  return checked(result, std::move(buckets));
}

Bytes pack_bucket_set(std::string_view bucket, const BucketDefaults& defaults, const RequestTerms& terms) {
  OptionsMap map;
  if (defaults.replace) map.add_bytes("conflicts", *defaults.replace ? "latest" : "siblings");
  map.add_ttl(defaults.ttl);
  for (const auto& [name, level] : {std::pair("r", defaults.r), std::pair("w", defaults.w)})
    if (level) level->kind == Level::Kind::standard ? map.add_bytes(name, "default") : map.add_level(name, *level);
  map.add_terms(terms);
  return pack_params(map, bucket);
}

}  // namespace

Result<DefaultsByBucket> Buckets::list(std::chrono::milliseconds timeout) {
  auto call = client_.impl_->new_call("bucket.list", Repeat::always, timeout);
  call->params = pack_nothing();
  return ask_cluster(*client_.impl_, std::move(call), decode_buckets);
}

Result<PolicyReport> Buckets::set(std::string_view name, const BucketDefaults& defaults) {
  return change_policy(*client_.impl_, "bucket.set", std::bind_front(pack_bucket_set, name, defaults));
}

}  // namespace starling::api
