#pragma once

#include <fmt/format.h>

#include "base/transfer_time.hpp"
#include "causal/compressed.hpp"
#include "coordinator/coordinator.hpp"
#include "coordinator/hybrid_clock.hpp"
#include "coordinator/in_flight.hpp"
#include "format/envelope.hpp"

/// The coordinator's state, and the checks that its handlers of requests share.
namespace starling::coordinator {

inline Result<Instant> deadline_of(std::optional<Duration> timeout, const Config& config, Instant now) {
  const Duration wait = timeout.value_or(config.timeout);
  if (wait > Duration::zero() && wait <= config.timeout_max) return now + wait;
  return fail(ErrorCode::invalid, fmt::format("timeout_ms is 1 to {}", config.timeout_max / 1ms));
}

inline Error no_such_partition(const ring::Ring& ring) {
  return {ErrorCode::invalid, fmt::format("there are {} partitions", ring.partitions())};
}

/// Returns the level that `asked` stands for at a node with this setting.
inline port::QuorumLevel level_of(port::QuorumLevel asked, port::QuorumLevel configured) {
  using Kind = port::QuorumLevel::Kind;
  if (asked.kind != Kind::standard) return asked;
  return configured.kind != Kind::standard ? configured : port::QuorumLevel{Kind::quorum, 0};
}

/// Returns the level at which atomic items are listed.
inline port::QuorumLevel at_least_majority(port::QuorumLevel level, const ring::Ring& ring) {
  const auto replicas = static_cast<std::uint32_t>(ring.preference_list({}).size());
  const bool is_higher = resolve(level, {}, replicas).value_or(UINT32_MAX) > replicas / 2 + 1;
  return is_higher ? level : port::QuorumLevel{port::QuorumLevel::Kind::quorum};
}

inline Result<> check_new_features(const View& view, std::uint64_t ttl_ms = 0) {
  auto allowed = ring::check_upgraded(view.ring.policy(), ring::Feature::expiry);
  return allowed ? ring::check_ttl(ttl_ms) : allowed;
}

/// Excludes the records of uploads, and manifests, whose sizes storage adds up.
inline bool may_compress(const ring::Key& key, BytesView value, const View& view) {
  if (key.kind == ring::KeyKind::chunk) return view.ring.policy().allows(ring::Feature::compression);
  if (!ring::holds_plain_values(key.kind) || !view.ring.policy().compresses(key.bucket())) return false;
  const auto envelope = format::open_envelope(value);
  return !envelope || !envelope->manifest;
}

class Coordinator::State {
 public:
  State(const Config& config_of_node, NodeId self_id, const Secret& secret, Random random)
      : config(config_of_node), self(self_id), requests(config, self_id, secret, random) {}

  /// Admits a client's request and returns its deadline, or refuses it and returns nothing.
  std::optional<Instant> admit(port::ClientToken client, std::size_t bytes, std::optional<Duration> timeout,
                               Instant now, port::Outbox& out) const {
    const auto admitted = requests.admit(bytes, out);
    const auto deadline = admitted ? deadline_of(timeout.value_or(timeout_for_size(config.timeout, bytes)), config, now)
                                   : std::unexpected(admitted.error());
    if (deadline) return *deadline;
    refuse(client, deadline.error(), out);
    return std::nullopt;
  }

  /// Compresses the value of a Write or a sibling as it enters the cluster, if it is `allowed` and the key's bucket
  /// agrees.
  void compress_new(auto& write, const ring::Key& key, bool allowed, const View& view) {
    const std::size_t original_bytes = write.value.size();
    if (allowed && original_bytes >= compressible_bytes_min && may_compress(key, write.value, view)) {
      if (auto compressed = compress(write.value)) {
        write.value = *std::move(compressed);
        write.flags |= causal::compressed_flag;
      }
    }
    written.add(original_bytes, write.value.size());
  }

  /// Begins the reads of the watches that are due.
  void read_for_watches(const View& view, port::Outbox& out);

  Config config;
  NodeId self;
  HybridClock clock;
  CompressionTotals written;
  Removals removals;
  ItemWatches watches;
  InFlight requests;
  std::vector<NodeId> unhinted;
};

}  // namespace starling::coordinator
