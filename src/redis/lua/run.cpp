#include "redis/lua/run.hpp"

#include <algorithm>
#include <exception>

#include <fmt/format.h>

#include "redis/encoding/refusals.hpp"

namespace starling::redis::lua {

namespace {

struct Aborted : std::exception {};

Error over_limit(std::size_t limit, std::string_view unit) {
  return {ErrorCode::unsupported, fmt::format("the script exceeded its limit of {} {} and changed nothing; {}", limit,
                                              unit, refusal::script_limit)};
}

}  // namespace

Run::Run(Arena& arena, std::int64_t& steps_left, ScriptClock clock)
    : arena_(arena),
      steps_left_(steps_left),
      allowance_(std::max<std::int64_t>(steps_left, 0)),
      clock_(clock),
      started_(clock ? clock() : Duration()),
      timed_at_(steps_left) {}

Run& Run::of(lua_State* state) {
  void* self = nullptr;
  lua_getallocf(state, &self);
  return *static_cast<Run*>(self);
}

void* Run::allocate(void* self, void* block, std::size_t old_size, std::size_t size) {
  Run& run = *static_cast<Run*>(self);
  if (size > old_size) {
    run.check_size(size);
    run.charge(cost::value + (size - old_size) / cost::copied_bytes_per_step +
               (block ? 0 : run.collisions_.steps(size)));
    // One instruction can scan a whole string or hash table, so the hook must run more often once there are large ones.
    if (!block && size * run.hook_period_ > block_bytes_max) {
      run.hook_period_ = static_cast<int>(block_bytes_max / size);
      if (run.running_) run.enter(run.running_);
    }
  }
  void* resized = run.arena_.resize(block, old_size, size);
  if (!resized && size > 0) run.abort(over_limit(Arena::capacity >> 20, "MiB of memory"));
  run.collisions_.replace({static_cast<char*>(block), old_size}, {static_cast<char*>(resized), size});
  return resized;
}

void Run::enter(lua_State* state) {
  running_ = state;
  const auto hook = [](lua_State* running, lua_Debug*) {
    Run& run = of(running);
    run.charge(run.hook_period_);
  };
  lua_sethook(state, hook, LUA_MASKCOUNT, hook_period_);
  charge(hook_period_);  // in advance, because setting the hook restarts its count
}

void Run::charge(std::size_t steps) {
  if (failure_) throw Aborted();
  // Work that is refused costs no more than the allowance.
  steps_left_ = std::max<std::int64_t>(steps_left_ - static_cast<std::int64_t>(steps), -1);
  if (clock_ && timed_at_ - steps_left_ >= hook_period_) charge_time();
  if (steps_left_ < 0) abort(over_limit(allowance_, "steps"));
}

void Run::charge_time() {
  constexpr Duration grace = 10ms;  // for the clock's lag and for cold caches
  constexpr Duration slowest_step = 15ns;
  const std::int64_t steps = (clock_() - started_ - grace) / slowest_step;
  timed_at_ = steps_left_ = std::min(steps_left_, allowance_ - steps);
}

void Run::abort(Error error) {
  if (!failure_) failure_ = std::move(error);
  throw Aborted();
}

void Run::check_size(std::size_t bytes) {
  if (bytes > block_bytes_max) abort(over_limit(block_bytes_max >> 20, "MiB for one string, table, command or reply"));
}

void Run::check_depth(int depth) {
  if (depth > nesting_max) abort(over_limit(nesting_max, "levels of nesting"));
}

void Buffer::append(BytesView more) {
  run_.check_size(bytes_.size() + more.size());
  // The price also bounds the memory of nested buffers, which lie outside the arena.
  run_.charge(1 + more.size() / cost::scanned_bytes_per_step);
  bytes_ += more;
}

}  // namespace starling::redis::lua
