#include "gateway/tasks/one_step.hpp"

#include <algorithm>
#include <utility>

#include "gateway/tasks/atomic_items.hpp"
#include "gateway/tasks/other_kind.hpp"
#include "gateway/tasks/requests.hpp"

namespace starling::gateway {

namespace {

constexpr bool skips_audit(const Method& method) {
  return method.one_step && method.permission != Permission::read && method.permission != Permission::write;
}
static_assert(std::ranges::none_of(protocol::methods, skips_audit), "only a task reports its request to the audit log");

}  // namespace

bool OneStep::start() {
  if (!operation_.method->one_step || operation_.streamed || gateway().ignores_one_step) return false;
  if (auto* get = std::get_if<op::Get>(&operation_.action)) return start(*get);
  if (auto* put = std::get_if<op::Put>(&operation_.action)) return start(*put);
  auto* atomic = std::get_if<op::Atomic>(&operation_.action);
  return atomic != nullptr && start(*atomic);
}

bool OneStep::start(op::Get& get) {
  const Options& options = operation_.options;
  if (is_atomic_item(gateway(), get.key) || checks_other_kind(gateway(), get, options)) return false;
  if (!admit(gateway().budget.known_size(get.key.token))) return true;
  apply_options(get, options);
  if (gets_handles(scheduler_.guard().via(), options))
    scheduler_.send_single(operation_, tag_, get, 0).sign(gateway().access.secret(), get.key.bytes);
  else
    scheduler_.send_single(operation_, tag_, std::move(get), 0);
  return true;
}

// The write of an item needs a task, which checks the bucket's kind of items again at the reply.

bool OneStep::start(op::Put& put) {
  const Options& options = operation_.options;
  if (ring::is_item(put.key.kind) || put.if_version || reads_first(put) || checks_other_kind(gateway(), put, options))
    return false;
  if (const std::size_t bytes = payload_of(operation_.action); admit(bytes))
    scheduler_.send_single(operation_, tag_, put_request(gateway(), std::move(put), options), bytes);
  return true;
}

bool OneStep::start(op::Atomic& atomic) {
  const Options& options = operation_.options;
  const bool may_wait = atomic.watched_version || atomic.operation.queue_ms != 0;
  const bool runs_here = atomic.operation.has_program() && !gateway().access.runs_programs();
  if (ring::is_item(atomic.key.kind) || may_wait || runs_here || checks_other_kind(gateway(), atomic, options))
    return false;
  apply_options(atomic, options);
  if (const std::size_t bytes = payload_of(operation_.action); admit(bytes))
    scheduler_.send_single(operation_, tag_, std::move(atomic), bytes);
  return true;
}

bool OneStep::admit(std::size_t bytes) {
  const auto admitted = scheduler_.admit(bytes);
  if (!admitted) scheduler_.refuse(operation_, tag_, admitted.error());
  return admitted.has_value();
}

}  // namespace starling::gateway
