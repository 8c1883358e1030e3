#include "sites/replicas/write_signal.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace starling::sites {

WriteSignal::WriteSignal(Runner& runner) : runner_(runner) {
  runner.serve<wire::AwaitWrite>(std::bind_front(&WriteSignal::on_request, this));
}

void WriteSignal::await(const std::map<NodeId, std::uint64_t>& stamps, Duration wait, std::function<void()> then) {
  wait = std::clamp(wait, batch_delay, write_wait_max);
  const auto finish = [pending = std::make_shared<std::function<void()>>(std::move(then))] {
    if (*pending) std::exchange(*pending, nullptr)();
  };
  const auto on_reply = [this, finish](const Result<wire::Acknowledged>&) { runner_.after(batch_delay, finish); };
  for (const auto& [node, stamp] : stamps) runner_.ask(node, wire::AwaitWrite{stamp, wait}, on_reply, wait);
  runner_.after(wait, finish);
}

void WriteSignal::on_request(NodeId, wire::AwaitWrite request, Callback<wire::Acknowledged> then) {
  if (request.stamp != writes_) return then(wire::Acknowledged{});
  waiters_.emplace(++last_waiter_, std::move(then));
  runner_.after(std::min(request.wait, write_wait_max), [this, id = last_waiter_] {
    if (const auto waiter = waiters_.extract(id)) waiter.mapped()(wire::Acknowledged{});
  });
}

void WriteSignal::wake() {
  for (const auto& [id, then] : std::exchange(waiters_, {})) then(wire::Acknowledged{});
}

}  // namespace starling::sites
