#include "coordinator/levels.hpp"

#include <algorithm>

#include "base/planted.hpp"
#include "coordinator/quorum.hpp"

namespace starling::coordinator {
namespace {

struct ReplicaCount {
  ReplicaCount(PartitionId partition, const View& view, NodeId self) {
    for (const NodeId node : view.ring.preference_list(partition)) {
      ++all;
      if (node == self || view.peers.reachable(node)) ++up;
    }
  }

  std::uint32_t majority() const { return all / 2 + 1; }
  std::uint32_t written_by(const Write& write) const {
    return write.sloppy ? 1 : resolve(write.w, {}, all).value_or(1);
  }
  /// Prefers named levels, which keep their meaning if the list changes during the read.
  port::QuorumLevel level(std::uint32_t replicas) const {
    using Kind = port::QuorumLevel::Kind;
    if (replicas == majority()) return {Kind::quorum};
    return replicas == all ? port::QuorumLevel{Kind::all} : port::QuorumLevel{Kind::number, replicas};
  }

  /// A level that exceeds the list is refused, so it demands nothing here.
  std::uint32_t for_backup(const Config& config, const ring::Policy& policy) const {
    std::uint32_t needed = majority();
    const auto meet = [&](port::QuorumLevel r, port::QuorumLevel w) {
      const std::uint32_t read = resolve(r, config.read, all).value_or(1);
      // R + W > N: a read of N + 1 - W replicas meets every write of W.
      needed = std::max({needed, read, all + 1 - resolve(w, config.write, all).value_or(all)});
    };
    meet({}, {});
    for (const auto& [name, defaults] : policy.buckets) meet(defaults.r, defaults.w);
    return needed;
  }

  std::uint32_t all{}, up{};
};

}  // namespace

port::QuorumLevel level_before_delete(const Write& write, const Config& config, const View& view, NodeId self) {
  const ReplicaCount replicas(write.partition, view, self);
  const auto r = resolve(defaults_for(write.key, view).r, config.read, replicas.all).value_or(0);
  const std::uint32_t needed = std::max(r, replicas.majority());
  return replicas.up < needed ? write.w : replicas.level(needed);
}

port::QuorumLevel level_before_update(const Write& write, const Config& config, const View& view, NodeId self) {
  const ReplicaCount replicas(write.partition, view, self);
  const auto r = resolve(defaults_for(write.key, view).r, config.read, replicas.all).value_or(0);
  const auto w = replicas.written_by(write);
  return replicas.level(std::min(std::max(r, replicas.majority()), std::max(replicas.up, w)));
}

port::QuorumLevel level_for_write(const ring::Key& key, port::QuorumLevel w, const Config& config, const View& view,
                                  NodeId self) {
  const ReplicaCount replicas(view.ring.partition_of(key.token), view, self);
  const ring::BucketDefaults defaults = defaults_for(key, view);
  const auto written = resolve(level_or(w, defaults.w), config.write, replicas.all).value_or(1);
  const std::uint32_t needed = std::min(replicas.majority(), std::max(replicas.up, written));
  return resolve(defaults.r, config.read, replicas.all).value_or(needed) < needed ? replicas.level(needed) : defaults.r;
}

port::QuorumLevel level_before_expiry(const Write& write, const View& view, NodeId self) {
  const ReplicaCount replicas(write.partition, view, self);
  return replicas.level(planted(Bug::touch_overlooked) ? 1 : std::max(replicas.up, replicas.majority()));
}

port::QuorumLevel level_of_backup(PartitionId partition, const Config& config, const View& view) {
  const ReplicaCount replicas(partition, view, {});
  return replicas.level(replicas.for_backup(config, view.ring.policy()));
}

port::QuorumLevel level_before_restore(PartitionId partition, const Config& config, const View& view, NodeId self) {
  const ReplicaCount replicas(partition, view, self);
  const auto w = resolve({}, config.write, replicas.all).value_or(1);
  return replicas.level(std::min(replicas.for_backup(config, view.ring.policy()), std::max(replicas.up, w)));
}

port::QuorumLevel level_before_retry(const Write& write, const View& view, NodeId self) {
  const ReplicaCount replicas(write.partition, view, self);
  const auto w = replicas.written_by(write);
  return replicas.level(std::min(w, replicas.majority()));
}

bool meets_every_attempt(const Write& write, std::uint32_t read, const View& view) {
  const ReplicaCount replicas(write.partition, view, {});
  return read + replicas.written_by(write) > replicas.all;
}

std::uint32_t replicas_up(const Write& write, const View& view, NodeId self) {
  return ReplicaCount(write.partition, view, self).up;
}

}  // namespace starling::coordinator
