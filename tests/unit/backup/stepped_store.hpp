#pragma once

#include <deque>
#include <map>

#include "causal/codec.hpp"
#include "gateway/channel.hpp"
#include "sim/workloads/backup_client.hpp"

namespace starling::backup::test {

/// One replica of one partition behind a gateway with chunks of 4 bytes.
struct Store {
  gateway::Gateway shared{.wall_time = [this] { return now; }, .chunk_bytes = 4, .inline_bytes_max = 8};
  WallTime now{1'700'000'000'000};
  Random random;
  causal::PartitionState partition;
  std::map<Bytes, causal::Object> rows;

  explicit Store(std::uint64_t seed = 1) : random(seed) {}

  causal::Object state(const Bytes& key) const {
    return causal::fill(rows.contains(key) ? rows.at(key) : causal::Object(), partition.seen());
  }
  std::size_t live(ring::KeyKind kind) const {
    return std::ranges::count_if(
        rows, [&](const auto& row) { return ring::classify(row.first) == kind && row.second.live(); });
  }

  port::ClientReply operator()(const port::GetRequest& get) {
    const auto found = state(get.key.bytes);
    return port::GetReply{visible_values(found), causal::encode(found.context)};
  }
  port::ClientReply operator()(const port::BackupGetRequest& get) {
    const auto found = state(get.key.bytes);
    return port::BackupReply{{{get.key.bytes, {causal::encode(found)}}}, {}, causal::encode(found.context)};
  }
  port::ClientReply operator()(const port::BackupScanRequest&) {
    port::BackupReply page;
    for (const auto& row : rows) page.items.push_back({row.first, {causal::encode(state(row.first))}});
    return page;
  }
  port::ClientReply operator()(const port::PutRequest& put) {
    causal::Object& row = rows[put.key.bytes];
    const auto context = put.context     ? causal::decode_version_vector(*put.context).value()
                         : put.tombstone ? row.context
                                         : causal::VersionVector();
    row = causal::apply_put(partition, row, context,
                            {.tombstone = put.tombstone, .value = put.value, .expires = put.expires}, random)
              .filled;
    return port::PutReply{1};
  }
  port::ClientReply operator()(const port::RestoreRequest& restore) {
    causal::Object& row = rows[restore.key.bytes];
    row = causal::apply_merge(partition, row, causal::decode_filled_object(restore.state).value()).filled;
    return port::PutReply{};
  }
  port::ClientReply operator()(const auto&) { return port::Failure{{ErrorCode::unsupported, ""}}; }
};

/// A connection whose requests the store serves only when the test says so.
class Actor final : public gateway::Receiver {
 public:
  explicit Actor(Store& store) : store_(store), channel_(store.shared, {}, *this) {}

  void submit(gateway::Operation operation, std::function<void(gateway::Outcome)> then) {
    callbacks_.push_back(std::move(then));
    channel_.submit(std::move(operation), callbacks_.size() - 1);
  }

  /// Serves up to `count` requests, not counting reads of the 64 index keys. Returns whether none is left.
  bool run(std::size_t count = SIZE_MAX) {
    for (;;) {
      for (auto& [tag, outcome] : std::exchange(results_, {})) callbacks_[tag](std::move(outcome));
      channel_.poll(asked_);
      if (asked_.empty() || count == 0) return asked_.empty();
      const gateway::Asked next = std::move(asked_.front());
      asked_.erase(asked_.begin());
      const auto* get = std::get_if<port::GetRequest>(&next.request);
      count -= get != nullptr && get->key.kind == ring::KeyKind::internal ? 0 : 1;
      channel_.reply(next.id, std::visit(store_, next.request));
    }
  }

  sim::BackupClient cluster{std::bind_front(&Actor::submit, this), [this] { return store_.now; }};

 private:
  void on_result(const gateway::Call& call, gateway::Outcome&& outcome) override {
    results_.emplace_back(call.tag, std::move(outcome));
  }

  Store& store_;
  gateway::Channel channel_;
  std::vector<gateway::Asked> asked_;
  std::deque<std::function<void(gateway::Outcome)>> callbacks_;
  std::vector<std::pair<std::uint64_t, gateway::Outcome>> results_;
};

}  // namespace starling::backup::test
