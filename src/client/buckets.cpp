#include "starling/buckets.hpp"

#include "client/fields.hpp"
#include "client/options_map.hpp"
#include "client/policy.hpp"

namespace starling::api {
namespace {

using DefaultsByBucket = std::map<std::string, BucketDefaults>;

BucketInfo bucket_of(wire::Reader& map) {
  BucketInfo bucket;
  BucketDefaults& defaults = bucket.defaults;
  read_fields(map, [&](BytesView name, wire::Reader& value) {
    if (name == "name") bucket.name = value.bytes();
    if (name == "keys") bucket.keys = value.natural();
    if (name == "bytes") bucket.bytes = value.natural();
    if (name == "conflicts") defaults.replace = value.bytes() == "latest";
    if (name == "ttl_ms") defaults.ttl = time_to_live(value);
    if (name == "r") defaults.r = read_level(value);
    if (name == "w") defaults.w = read_level(value);
  });
  return bucket;
}

Result<BucketList> decode_buckets(wire::Reader result) {
  BucketList list;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    if (name == "buckets") read_items(value, [&](wire::Reader& item) { list.buckets.push_back(bucket_of(item)); });
    if (name == "warning") list.warning = value.bytes();
  });
  return checked(result, std::move(list));
}

Result<BucketList> list_buckets(auto& impl, bool defaults_only, std::chrono::milliseconds timeout) {
  auto call = impl.new_call("bucket.list", Repeat::always, timeout);
  OptionsMap map;
  if (defaults_only) map.add_flag("defaults_only");
  map.add_terms(impl.terms_of(*call));
  call->params = pack_params(map);
  return ask_cluster(impl, std::move(call), decode_buckets);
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
  const auto listed = list_buckets(*client_.impl_, true, timeout);
  if (!listed) return listed.error();
  DefaultsByBucket defaults;
  for (const BucketInfo& bucket : listed->buckets) defaults.emplace(bucket.name, bucket.defaults);
  return defaults;
}

Result<BucketList> Buckets::sizes(std::chrono::milliseconds timeout) {
  return list_buckets(*client_.impl_, false, timeout);
}

Result<PolicyReport> Buckets::set(std::string_view name, const BucketDefaults& defaults) {
  return change_policy(*client_.impl_, "bucket.set", std::bind_front(pack_bucket_set, name, defaults));
}

}  // namespace starling::api
