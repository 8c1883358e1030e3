#include "gateway/channel.hpp"

#include <utility>

#include "gateway/execute.hpp"
#include "gateway/guard/audit.hpp"

namespace starling::gateway {

void Channel::submit(Operation&& operation, std::uint64_t tag) {
  // Only a task can send to the core, and tasks begin only here. So a refused operation has no effect.
  if (auto allowed = guard().check(operation); !allowed)
    return receiver().on_result({operation.method, operation.options, tag}, port::Failure{allowed.error()});
  Task& task = add_task(operation, tag);
  audit_request(guard(), task.call(), operation.action);
  if (task.reserve(payload_of(operation.action))) execute(task, std::move(operation));
}

}  // namespace starling::gateway
