#include "coordinator/buckets_request.hpp"

#include <algorithm>
#include <utility>

#include "port/bucket_sizes.hpp"
#include "wire/fields.hpp"

namespace starling::coordinator {

Progress BucketsRequest::begin(Step& step) {
  constexpr wire::Version needed = wire::kind(wire::Type<wire::BucketSizesRequest>{}).since;
  for (const ring::Member& member : step.view.ring.members()) {
    if (member.id == step.self)
      step.out.store(step.ticket(), port::measure_buckets(step.view.ring, step.self));
    else if (step.reachable(member.id) && step.view.peers.speaks(member.id) >= needed)
      step.out.send(member.id, wire::BucketSizesRequest{step.request(), step.ttl()});
    else
      continue;
    awaited_.insert(member.id);
  }
  step.wake_after(step.config.hedge_ceiling);
  return advance(step);
}

Progress BucketsRequest::on_storage(Result<storage::Answer> answer, Step& step) {
  return on_message(step.self, port::bucket_sizes_reply(step.request(), std::move(answer)), step);
}

Progress BucketsRequest::on_message(NodeId from, const wire::BucketSizesReply& reply, Step& step) {
  if (awaited_.erase(from) == 0 || reply.error) return advance(step);
  answered_.insert(from);
  truncated_ |= reply.truncated;
  for (const auto& [name, keys, bytes, items] : reply.buckets) {
    wire::BucketSize& sum = sums_[name];
    sum.keys += keys;
    sum.bytes += bytes;
    sum.items += items;
  }
  return advance(step);
}

Progress BucketsRequest::on_late(Step& step) {
  late_ = true;
  return advance(step);
}

Progress BucketsRequest::on_peer_lost(NodeId peer, Step& step) {
  awaited_.erase(peer);
  return advance(step);
}

BucketsRequest::Coverage BucketsRequest::coverage(const ring::Ring& ring) const {
  Coverage found;
  for (std::uint32_t partition = 0; partition < ring.partitions(); ++partition) {
    const auto replicas = std::ranges::count_if(ring.preference_list({static_cast<std::uint16_t>(partition)}),
                                                [&](NodeId node) { return answered_.contains(node); });
    found.replicas += replicas;
    found.missing += replicas == 0 ? 1 : 0;
  }
  return found;
}

Progress BucketsRequest::advance(Step& step) {
  return awaited_.empty() || (late_ && coverage(step.view.ring).missing == 0) ? finish(step) : Progress::waiting;
}

Progress BucketsRequest::finish(Step& step) {
  const ring::Ring& ring = step.view.ring;
  const Coverage covered = coverage(ring);
  const std::uint64_t replicas = std::max<std::uint64_t>(covered.replicas, 1);
  // Rounds to the nearest number, but a key on a single replica still shows.
  const auto logical = [&](std::uint64_t sum) {
    const std::uint64_t rest = (sum % replicas * ring.partitions() + replicas / 2) / replicas;
    return std::max<std::uint64_t>(sum / replicas * ring.partitions() + rest, 1);
  };
  std::vector<wire::BucketSize> sizes;
  sizes.reserve(sums_.size());
  for (const auto& [name, sum] : sums_)
    sizes.push_back({name, logical(sum.keys), logical(sum.bytes), sum.items == 0 ? 0 : logical(sum.items)});
  truncated_ |= port::keep_largest(sizes);
  step.out.answer(client_, port::BucketsReply{ring.policy().buckets, std::move(sizes), covered.missing, truncated_});
  return Progress::finished;
}

}  // namespace starling::coordinator
