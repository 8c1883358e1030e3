#include "backup/core/steps.hpp"

#include <algorithm>
#include <memory>

#include "base/ensure.hpp"

namespace starling::backup {
namespace {

struct StepQueue {
  std::size_t count{};
  std::size_t workers{};
  std::function<void(std::size_t, const Completion&)> step;
  Completion done;
  std::size_t next{};
  api::Result<void> result{};
};

void run_worker(const std::shared_ptr<StepQueue>& queue) {
  if (queue->next == queue->count || !queue->result) {
    if (--queue->workers == 0) queue->done(queue->result);
    return;
  }
  queue->step(queue->next++, [queue](api::Result<void> result) {
    if (queue->result) queue->result = std::move(result);
    run_worker(queue);
  });
}

}  // namespace

void run_steps(std::size_t count, std::size_t width, std::function<void(std::size_t, const Completion&)> step,
               Completion done) {
  ensure(width > 0, "without a worker, `done` would never be called");
  if (count == 0) return done({});
  const std::size_t workers = std::min(count, width);
  const auto queue = std::make_shared<StepQueue>(StepQueue{count, workers, std::move(step), std::move(done)});
  for (std::size_t i = 0; i < workers; ++i) run_worker(queue);
}

}  // namespace starling::backup
