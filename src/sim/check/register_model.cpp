#include "sim/check/register_model.hpp"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>
#include <string>

namespace starling::sim::model {

namespace {

using Kind = AtomicOp::Kind;

class Values {
 public:
  Values(const AtomicHistory& history, std::span<const OpId> ids) {
    for (const OpId id : ids) {
      const AtomicOp& op = history[id];
      has_adds_ |= op.kind == Kind::add;
      if (op.if_value) texts_.emplace(*op.if_value, texts_.size() + 1);
      if (op.answer.value) texts_.emplace(*op.answer.value, texts_.size() + 1);
    }
  }

  Value of(BytesView bytes) const {
    std::int64_t number = 0;
    std::from_chars(bytes.data(), bytes.data() + bytes.size(), number);
    if (has_adds_ && std::to_string(number) == bytes) return {.counter = true, .number = number};
    const auto found = texts_.find(bytes);
    return {.number = found == texts_.end() ? 0 : found->second};
  }

 private:
  std::map<BytesView, std::int64_t> texts_;
  bool has_adds_{};
};

Step step_in_doubt(OpId id, const AtomicOp& op, const Values& values) {
  Transition request{.kind = op.kind,
                     .operand = op.kind == Kind::add ? Value{true, op.addend} : values.of(op.value),
                     .if_version = op.if_version,
                     .if_present = op.if_present,
                     .keep_ttl = op.keep_ttl,
                     .applied = true};
  if (op.if_value) request.if_value = values.of(*op.if_value);
  if (op.ttl) request.lifetime.earliest = {};
  const auto first = std::ranges::find_if(op.attempts, [](const Attempt& a) { return a.outcome != Outcome::refused; });
  return {id, first->began, never, request};
}

/// Returns the lifetime that a write gives if it applies in this interval.
Lifetime lifetime_of(const AtomicOp& write, Instant began, Instant ended, const Clocks& clocks, Exemptions allowed) {
  const Instant deadline = ended + *write.ttl;
  return {began + *write.ttl - clocks.early(began, deadline, allowed), deadline + clocks.late(began, ended, allowed)};
}

/// Returns when an answer first showed a value that only this write can have produced.
Instant first_shown(const AtomicHistory& history, std::span<const OpId> ids, OpId write, const Values& values) {
  const Bytes& value = history[write].value;
  bool is_unique = history[write].kind == Kind::put && !values.of(value).counter;
  Instant shown = never, found = never, other_write = never;
  for (const OpId id : ids) {
    const AtomicOp& op = history[id];
    if (id != write && (op.kind == Kind::put || op.kind == Kind::add) && op.outcome() != Outcome::refused) {
      is_unique &= op.kind != Kind::put || op.value != value;
      other_write = std::min(other_write, op.began());
    }
    if (op.outcome() != Outcome::done || !op.answer.value) continue;
    found = std::min(found, op.ended());
    if (op.answer.value == value) shown = std::min(shown, op.ended());
  }
  return is_unique ? shown : found < other_write ? found : never;
}

void add_answer(Step& step, const AtomicOp& op, const Values& values, const Clocks& clocks, Exemptions allowed) {
  step.ended = op.ended();
  step.clock_lag = clocks.late(step.began, step.ended, allowed);
  Transition& transition = step.transition;
  if (op.ttl) transition.lifetime = lifetime_of(op, step.began, step.ended, clocks, allowed);
  transition.applied = op.answer.applied;
  transition.found = op.answer.found;
  if (op.answer.value) transition.value = values.of(*op.answer.value);
  transition.version = op.answer.version;
  transition.expires = op.answer.expires;
}

/// A listing does not write an expiry down. So it may omit a value that a node with a slower clock shows later.
bool is_excused(const AtomicOp& item, const AtomicOp& write, const Clocks& clocks, Exemptions allowed) {
  if (write.kind == Kind::get || write.began() > item.ended()) return false;
  if (!allowed.has(Exemption::clock_uncertainty) || item.answer.found == true || !write.ttl) return false;
  const Lifetime lifetime = lifetime_of(write, write.began(), write.ended(), clocks, allowed);
  return lifetime.earliest <= item.ended() &&
         item.began() - clocks.late(item.began(), unbounded, allowed) <= lifetime.latest;
}

/// Clears each lag within which no deadline lies, so that its step does not count as excused.
void drop_idle_lags(std::vector<Step>& steps) {
  std::set<Instant> deadlines{never};
  for (const Step& step : steps) deadlines.insert(step.transition.lifetime.latest);
  for (Step& step : steps)
    if (*deadlines.lower_bound(step.began - step.clock_lag) >= step.began) step.clock_lag = {};
}

/// Returns whether the key can have this version, and records that it has.
bool bind_version(State& state, std::uint64_t version) {
  if (!state.value) return version == 0;
  if (state.version_current ? version != state.version : version <= state.version) return false;
  state.version = version;
  state.version_current = true;
  return true;
}

/// Returns the state after a write, or nothing if it cannot apply.
std::optional<State> written(State state, const Transition& write) {
  if (write.kind == Kind::get) return std::nullopt;
  if (write.if_version && !bind_version(state, *write.if_version)) return std::nullopt;
  if (write.if_value && state.value != write.if_value) return std::nullopt;
  if (!state.value && (write.if_present || write.kind == Kind::remove)) return std::nullopt;
  if (write.kind == Kind::remove) return state.removed();
  Value value = write.operand;
  if (write.kind == Kind::add && state.value &&
      (!state.value->counter || __builtin_add_overflow(state.value->number, write.operand.number, &value.number)))
    return std::nullopt;
  // Counting the versions that no client saw bounds the number of adds in doubt between two answers.
  if (write.kind == Kind::add && state.value && state.version != 0 && !state.version_current) ++state.version;
  const bool keeps_ttl = state.value && (write.keep_ttl || write.kind == Kind::add);
  return State{.value = value, .version = state.version, .lifetime = keeps_ttl ? state.lifetime : write.lifetime};
}

bool matches_answer(State& state, const Transition& answer) {
  return (!answer.found || *answer.found == state.value.has_value()) &&
         (!answer.value || answer.value == state.value) &&
         (!answer.expires || *answer.expires == (state.lifetime.earliest != never)) &&
         (!answer.version || bind_version(state, *answer.version));
}

}  // namespace

std::vector<Step> steps_of(const AtomicHistory& history, std::span<const OpId> ids, const AtomicTolerance& tolerance,
                           Exemptions allowed) {
  const Values values(history, ids);
  std::vector<Step> steps;
  for (const OpId id : ids) {
    const AtomicOp& op = history[id];
    const bool answered = op.outcome() == Outcome::done && op.ended() <= tolerance.judged_until(op.key, allowed);
    if (op.outcome() == Outcome::refused || (op.kind == Kind::get && !answered)) continue;
    const auto excuses = [&](OpId write) { return is_excused(op, history[write], tolerance.clocks, allowed); };
    if (op.listed && std::ranges::any_of(ids, excuses)) continue;
    steps.push_back(step_in_doubt(id, op, values));
    // An answer ends its write: no earlier attempt applies afterwards, even if the answer is "not applied".
    if (answered) add_answer(steps.back(), op, values, tolerance.clocks, allowed);
    if (answered || !op.ttl) continue;
    if (const Instant shown = first_shown(history, ids, id, values); shown < tolerance.judged_until(op.key, allowed))
      steps.back().transition.lifetime = lifetime_of(op, steps.back().began, shown, tolerance.clocks, allowed);
  }
  drop_idle_lags(steps);
  std::ranges::stable_sort(steps, {}, &Step::began);
  return steps;
}

std::optional<State> after(State state, const Step& step) {
  const Transition& transition = step.transition;
  if (!step.in_doubt() && step.began - step.clock_lag > state.lifetime.latest) return std::nullopt;
  auto next = transition.applied ? written(state, transition) : state;
  if (!next || !matches_answer(*next, transition)) return std::nullopt;
  if (transition.applied) return next;
  const bool version_may_differ = transition.if_version && next->value && !next->version_current;
  return version_may_differ || !written(*next, transition) ? next : std::nullopt;
}

}  // namespace starling::sim::model
