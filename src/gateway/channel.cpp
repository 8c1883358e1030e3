#include "gateway/channel.hpp"

#include <utility>

#include "gateway/execute.hpp"
#include "gateway/execute_once.hpp"
#include "gateway/guard/audit.hpp"
#include "gateway/tasks/one_step.hpp"

namespace starling::gateway {

void Channel::submit(Operation&& operation, std::uint64_t tag) {
  // Only a single step or a task can send to the core, and both begin only here. So a refused operation has no effect.
  if (auto allowed = guard().check(operation); !allowed) return refuse(operation, tag, allowed.error());
  if (!operation.idempotency_key && OneStep(*this, operation, tag).start()) return;
  Task& task = add_task(operation, tag);
  audit_request(guard(), task.call(), operation.action);
  if (!task.reserve(payload_of(operation.action))) return;
  if (operation.idempotency_key) return execute_once(task, std::move(operation));
  execute(task, std::move(operation));
}

}  // namespace starling::gateway
