#include "port/bucket_sizes.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "port/step.hpp"

namespace starling::port {

storage::MeasureBuckets measure_buckets(const ring::Ring& ring, NodeId self) {
  storage::MeasureBuckets measure;
  for (std::uint32_t number = 0; number < ring.partitions(); ++number) {
    const PartitionId partition{static_cast<std::uint16_t>(number)};
    if (std::ranges::count(ring.preference_list(partition), self) == 0)
      measure.excluded.emplace_back(ring.first_token(partition), ring.last_token(partition));
  }
  return measure;
}

wire::BucketSizesReply bucket_sizes_reply(wire::RequestId request, Result<storage::Answer>&& answer) {
  if (!answer) return {.request = request, .error = std::move(answer.error())};
  wire::BucketSizesReply reply{.request = request};
  for (storage::BucketSize& size : expect<storage::MeasureBucketsAnswer>(*answer).buckets) {
    if (reply.buckets.empty() || reply.buckets.back().name != size.bucket)
      reply.buckets.push_back({std::move(size.bucket)});
    reply.buckets.back().keys += size.keys;
    reply.buckets.back().bytes += size.bytes;
    if (size.items) reply.buckets.back().items += size.keys;
  }
  reply.truncated = keep_largest(reply.buckets);
  return reply;
}

bool keep_largest(std::vector<wire::BucketSize>& buckets) {
  if (buckets.size() <= wire::listed_buckets_max) return false;
  std::ranges::nth_element(buckets, buckets.begin() + wire::listed_buckets_max, std::greater{},
                           [](const wire::BucketSize& size) { return std::tie(size.bytes, size.name); });
  buckets.resize(wire::listed_buckets_max);
  return true;
}

}  // namespace starling::port
