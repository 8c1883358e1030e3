#include "backup/close_history.hpp"

#include <fmt/format.h>

#include <variant>

#include "backup/client_cluster.hpp"

namespace starling::backup {
namespace {

/// Enough for a replica to get the last restored keys. A restore does not wait for a node that is down.
constexpr std::chrono::milliseconds closing_timeout{5000};

Outcome<> run(HistoryClosing closing, const Observer& observer) {
  Prefetcher<std::monostate> steps(observer, [&](api::Callback<std::monostate> then) {
    closing.next([then = std::make_shared<api::Callback<std::monostate>>(std::move(then))](api::Result<void> step) {
      if (!step) return (*then)(std::move(step).error());
      (*then)(std::monostate());
    });
  });
  while (!closing.done()) {
    steps.start();
    if (const auto step = steps.wait(closing_timeout); !step) return std::unexpected(step.error());
  }
  return {};
}

}  // namespace

void close_restored(const Environment& environment, std::uint32_t partitions, RestoredHistory& history) {
  ClientCluster cluster(environment, partitions);
  const auto note = [&](std::string_view cause, std::string_view advice) {
    environment.observer.note(
        fmt::format("deleting restored keys may not free their space, because {}. {}", cause, advice));
  };
  std::string cause;
  for (std::uint32_t partition = 0; partition < partitions; ++partition) {
    auto restored = history.take(partition);
    if (!restored) continue;
    const auto closed = run({cluster, partition, *std::move(restored)}, environment.observer);
    if (closed) continue;
    cause = closed.error().error.message;
    if (closed.error().error.code != api::ErrorCode::invalid)
      return note(cause, "Repeat the restore when all nodes are up and upgraded");
  }
  if (cause.empty() && history.leaves_gaps())
    cause = !history.is_whole() ? "this is only a part of the backup"
                                : "some were written during the backup, or it lacks their history, as before 0.7.0";
  if (!cause.empty()) note(cause, "After your last restore from that cluster, run 'kvcli restore --close'");
}

Outcome<> close_histories(const Environment& environment) {
  const auto status = environment.client.status();
  if (!status) return cluster_error(status.error());
  // The payload of a hint can be the only trace of a write.
  if (std::ranges::contains(status->garbage, "hints", &api::Garbage::kind))
    return local_error("some replicas still wait for writes: repeat the command when 'kvcli status' shows no hints");
  ClientCluster cluster(environment, status->partitions);
  for (std::uint32_t partition = 0; partition < status->partitions; ++partition) {
    environment.observer.progress(1.0 * partition / status->partitions, 0, 0, 0);
    if (auto closed = run({cluster, partition}, environment.observer); !closed) return closed;
  }
  return {};
}

}  // namespace starling::backup
