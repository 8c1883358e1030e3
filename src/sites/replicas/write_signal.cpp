#include "sites/replicas/write_signal.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace starling::sites {
namespace {

/// The time from a write until its readers wake, in which further writes can join it.
constexpr Duration batch_delay = 20ms;

}  // namespace

WriteSignal::WriteSignal(Runner& runner) : runner_(runner) {
  runner.serve<wire::AwaitWrite>(std::bind_front(&WriteSignal::on_request, this));
}

void WriteSignal::await(const std::map<NodeId, std::uint64_t>& stamps, Duration wait, bool registers_only,
                        std::function<void()> then) {
  wait = std::clamp(wait, batch_delay, write_wait_max);
  const auto finish = [pending = std::make_shared<std::function<void()>>(std::move(then))] {
    if (*pending) std::exchange(*pending, nullptr)();
  };
  const auto on_reply = [this, finish](const Result<wire::Acknowledged>&) { runner_.after(batch_delay, finish); };
  for (const auto& [node, stamp] : stamps)
    runner_.ask(node, wire::AwaitWrite{stamp, wait, registers_only}, on_reply, wait);
  runner_.after(wait, finish);
}

void WriteSignal::on_request(NodeId, wire::AwaitWrite request, Callback<wire::Acknowledged> then) {
  if (request.stamp != stamp(request.registers_only)) return then(wire::Acknowledged{});
  Waiters& waiters = request.registers_only ? register_waiters_ : waiters_;
  waiters.emplace(++last_waiter_, std::move(then));
  runner_.after(std::min(request.wait, write_wait_max), [&waiters, id = last_waiter_] {
    if (const auto waiter = waiters.extract(id)) waiter.mapped()(wire::Acknowledged{});
  });
}

void WriteSignal::wake(bool may_be_register) {
  Waiters woken = std::exchange(waiters_, {});
  if (may_be_register) woken.merge(register_waiters_);
  for (const auto& [id, then] : woken) then(wire::Acknowledged{});
}

}  // namespace starling::sites
