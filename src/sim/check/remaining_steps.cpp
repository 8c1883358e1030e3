#include "sim/check/remaining_steps.hpp"

#include <algorithm>
#include <limits>
#include <map>

namespace starling::sim::model {

namespace {

bool is_text(const std::optional<Value>& value) { return value && !value->counter; }

/// Returns the version that a write requires, or the negated text, or 0.
std::int64_t condition_of(const Transition& write) {
  return is_text(write.if_value) ? -write.if_value->number : static_cast<std::int64_t>(write.if_version.value_or(0));
}

bool only_counts_up(const Step& step) {
  const Transition& t = step.transition;
  return !t.applied || (t.kind == AtomicOp::Kind::add && t.operand.number > 0 && t.lifetime.earliest == never);
}

template <class Set>
void set_member(Set& set, const typename Set::value_type& element, bool member) {
  if (member)
    set.insert(element);
  else
    set.erase(element);
}

}  // namespace

RemainingSteps::RemainingSteps(std::span<const Step> steps)
    : steps_(steps),
      counts_up_(std::ranges::all_of(steps, only_counts_up)),
      remaining_(steps.size()),
      next_equal_(steps.size()) {
  std::map<Transition, std::optional<Index>> first_equal;
  for (Index step = steps.size(); step-- > 0;) {
    if (steps[step].in_doubt()) next_equal_[step] = std::exchange(first_equal[steps[step].transition], step);
    put_back(step);
  }
}

void RemainingSteps::set_remaining(Index step, bool remaining) {
  const Transition& t = steps_[step].transition;
  remaining_[step] = remaining;
  if (t.applied && t.kind == AtomicOp::Kind::put && is_text(t.operand))
    set_member(writers_, {t.operand.number, step}, remaining);
  if (steps_[step].in_doubt()) {
    set_member(in_doubt_, {condition_of(t), step}, remaining);
    if (const auto next = next_equal_[step]) set_member(in_doubt_, {condition_of(t), *next}, !remaining);
    return;
  }
  set_member(answered_, step, remaining);
  if (const auto limit = rank_max(t)) set_member(by_rank_max_, {*limit, step}, remaining);
  if (const auto& read = t.applied ? t.if_value : t.value; is_text(read))
    set_member(readers_, {read->number, step}, remaining);
}

std::int64_t RemainingSteps::rank(const State& state) const {
  if (counts_up_) return state.value.value_or(Value{}).number;
  return 2 * static_cast<std::int64_t>(state.version) + (state.version_current ? 0 : 1);
}

std::optional<std::int64_t> RemainingSteps::rank_max(const Transition& t) const {
  if (counts_up_) {
    if (!t.value || !t.value->counter || t.value->number < 0) return std::nullopt;
    return t.value->number - (t.applied ? t.operand.number : 0);
  }
  if (t.applied && t.if_version > 0U) return 2 * *t.if_version;
  if (t.version > 0U) return 2 * *t.version - (t.applied ? 1 : 0);
  return std::nullopt;
}

RemainingSteps::Candidates RemainingSteps::candidates() const {
  Candidates found;
  for (const Index step : answered_) {
    if (steps_[step].began > found.horizon) break;
    found.horizon = std::min(found.horizon, steps_[step].ended);
    found.answered.push_back(step);
  }
  std::ranges::sort(found.answered, {}, [&](Index step) { return std::pair(steps_[step].ended, step); });
  return found;
}

std::vector<RemainingSteps::Index> RemainingSteps::in_doubt(const State& state, Instant horizon) const {
  std::vector<Index> found;
  const auto collect = [&](std::int64_t first, std::int64_t last) {
    for (auto it = in_doubt_.lower_bound({first, 0}); it != in_doubt_.end() && it->first <= last; ++it) {
      if (steps_[it->second].began <= horizon)
        found.push_back(it->second);
      else if (first == last)
        break;
    }
  };
  const auto version = static_cast<std::int64_t>(state.version);
  if (is_text(state.value) && state.value->number != 0) collect(-state.value->number, -state.value->number);
  if (state.version_current)
    collect(version, version);
  else if (state.value)
    collect(version + 1,
            by_rank_max_.empty() ? std::numeric_limits<std::int64_t>::max() : by_rank_max_.begin()->first / 2);
  collect(0, 0);
  return found;
}

std::optional<RemainingSteps::Index> RemainingSteps::stranded_by(const State& from, const State& to) const {
  if (!by_rank_max_.empty() && rank(to) > by_rank_max_.begin()->first) return by_rank_max_.begin()->second;
  if (!is_text(from.value) || from.value == to.value) return std::nullopt;
  const auto first_of = [text = from.value->number](const Ordered& steps) {
    const auto found = steps.lower_bound({text, 0});
    return found != steps.end() && found->first == text ? std::optional(found->second) : std::nullopt;
  };
  return first_of(writers_) ? std::nullopt : first_of(readers_);
}

}  // namespace starling::sim::model
