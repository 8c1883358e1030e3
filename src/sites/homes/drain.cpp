#include "sites/homes/drain.hpp"

#include <utility>

#include "sites/homes/moves.hpp"
#include "sites/replicas/survey.hpp"

namespace starling::sites::homes {

namespace {

constexpr Duration drain_poll = 5ms;
constexpr Duration drain_wait_max = 1s;

void await_drained(Runner& runner, const Drain& drain, const ring::Homes& stopped, Instant deadline,
                   const Callback<wire::Acknowledged>& then) {
  if (drain(stopped, runner.view()) || runner.now() >= deadline) return then(wire::Acknowledged{});
  runner.after(drain_poll, [=, &runner] { await_drained(runner, drain, stopped, deadline, then); });
}

}  // namespace

void drain_writes(Runner& runner, const ring::HomesChange& change, std::function<void()> then) {
  const ring::Homes& present = runner.ring().policy().sites.homes;
  const auto next = ring::apply(present, change);
  if (!next || *next == present || !is_moving_at(*next, runner.ring().cluster())) return then();
  ask_members(runner, wire::DrainWrites{ring::encode(*next)}, [then = std::move(then)](const auto&) { then(); });
}

void serve_drains(Runner& runner, Drain drain) {
  runner.serve<wire::DrainWrites>([&runner, drain = std::move(drain)](NodeId, const wire::DrainWrites& request,
                                                                      const Callback<wire::Acknowledged>& then) {
    const auto stopped = ring::decode_homes(request.homes);
    if (!stopped) return then(std::unexpected(stopped.error()));
    await_drained(runner, drain, *stopped, runner.now() + drain_wait_max, then);
  });
}

}  // namespace starling::sites::homes
