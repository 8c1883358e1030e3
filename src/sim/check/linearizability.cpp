#include "sim/check/linearizability.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <map>
#include <unordered_map>

#include "sim/check/remaining_steps.hpp"

namespace starling::sim {

namespace {

using Index = model::RemainingSteps::Index;

/// Stands for the end of a TTL where the index of a step is expected.
constexpr Index expiry_move = std::numeric_limits<Index>::max();

/// The finaliser of SplitMix64.
std::uint64_t scramble(std::uint64_t x) {
  x += 0x9e3779b97f4a7c15;
  x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
  x = (x ^ x >> 27) * 0x94d049bb133111eb;
  return x ^ x >> 31;
}

/// The end of the longest order found.
struct DeadEnd {
  std::size_t remaining = std::numeric_limits<std::size_t>::max();
  std::vector<Index> last{};        ///< the final step and the writes before it, latest first
  std::vector<Index> next{};        ///< the candidates, by their end
  std::optional<Index> stranded{};  ///< a step that `strander` would make impossible
  Index strander{};
};

/// How a search accounts for the writes in doubt. The ways to spend them multiply over a long history, so two
/// one-sided searches come before the exact one.
enum class Accounting : std::uint8_t {
  first_way,  ///< tries one way to reach each configuration; may miss an order
  generous,   ///< lets a write that leaves no trace of its own apply many times; may invent an order
  exact,
};

/// The depth-first search of Wing and Gong, with Lowe's cache of visited configurations. A collision in that cache can
/// only hide an order, so a pass is always backed by one.
class OrderSearch {
 public:
  enum class Result : std::uint8_t { found, impossible, gave_up };

  OrderSearch(std::span<const model::Step> steps, Accounting accounting)
      : steps_(steps), accounting_(accounting), remaining_(steps) {}

  Result run(std::size_t effort_max) {
    enter({});
    while (remaining_.answered() > 0) {
      if (Frame& top = path_.back(); top.tried < top.moves.size()) {
        try_move(top.moves[top.tried++]);
        continue;
      }
      if (remaining_.answered() < dead_end_.remaining) record_dead_end();
      if (path_.size() == 1) return Result::impossible;
      if (effort_ > effort_max) return Result::gave_up;
      leave();
    }
    return Result::found;
  }

  const DeadEnd& dead_end() const { return dead_end_; }

 private:
  struct Frame {
    Index move = expiry_move;  ///< led here
    model::State state{};
    std::uint64_t placed{};  ///< a hash of the set of answered steps so far
    std::size_t spent{};     ///< the writes in doubt so far, in spent_
    std::vector<Index> moves{};
    std::size_t tried{};
  };
  /// A node in a tree of sets: the parent's writes and one more.
  struct Spent {
    Index write{};
    std::size_t parent{};
    bool on_path = true;
  };

  bool is_answered(Index move) const { return move != expiry_move && !steps_[move].in_doubt(); }

  bool is_used_up(Index move) const {
    if (move == expiry_move) return false;
    if (is_answered(move) || accounting_ != Accounting::generous) return true;
    const model::Transition& write = steps_[move].transition;
    const bool is_recognised = write.kind == AtomicOp::Kind::put && !write.operand.counter && write.operand.number != 0;
    return write.kind == AtomicOp::Kind::add || (is_recognised && !write.if_value && write.if_version.value_or(0) == 0);
  }

  void try_move(Index move) {
    ++effort_;
    const Frame& top = path_.back();
    const auto state = move == expiry_move ? top.state.removed() : after(top.state, steps_[move]);
    if (!state) return;
    if (is_used_up(move)) remaining_.take(move);
    Frame next{move, *state, top.placed ^ (is_answered(move) ? scramble(move) : 0), top.spent};
    if (!remaining_.stranded_by(top.state, *state) && !was_visited(next)) return enter(std::move(next));
    if (is_used_up(move)) remaining_.put_back(move);
  }

  void enter(Frame frame) {
    if (is_used_up(frame.move) && !is_answered(frame.move))
      spent_.push_back({frame.move, std::exchange(frame.spent, spent_.size())});
    visited_.emplace(hash_of(frame), frame.spent);
    frame.moves = moves_from(frame.state);
    path_.push_back(std::move(frame));
  }

  void leave() {
    if (const Frame& top = path_.back(); is_used_up(top.move)) {
      remaining_.put_back(top.move);
      if (steps_[top.move].in_doubt()) spent_[top.spent].on_path = false;
    }
    path_.pop_back();
  }

  std::vector<Index> moves_from(const model::State& state) const {
    const auto [answered, horizon] = remaining_.candidates();
    std::vector<Index> moves;
    for (const Index step : answered) {
      const auto next = after(state, steps_[step]);
      if (!next) continue;
      const model::Transition& transition = steps_[step].transition;
      // Nothing is gained by delaying a read that fits, or by preferring an equal write that can wait longer.
      if (!transition.applied && next == state) return {step};
      const auto stands_in = [&](Index other) { return steps_[other].transition == transition; };
      if (has_ttls_ || std::ranges::none_of(moves, stands_in)) moves.push_back(step);
    }
    if (state.lifetime.earliest <= horizon) moves.push_back(expiry_move);
    std::ranges::copy(remaining_.in_doubt(state, horizon), std::back_inserter(moves));
    return moves;
  }

  static std::uint64_t hash_of(const Frame& frame) {
    const model::State& state = frame.state;
    const model::Value value = state.value.value_or(model::Value{.number = -1});
    std::uint64_t hash = frame.placed;
    const auto add = [&](auto... parts) { ((hash = scramble(hash ^ static_cast<std::uint64_t>(parts))), ...); };
    add(value.counter, value.number, state.version, state.version_current, state.lifetime.earliest.since_start.count(),
        state.lifetime.latest.since_start.count());
    return hash;
  }

  /// Returns whether the search has been here with at least the same writes in doubt left to use.
  bool was_visited(const Frame& frame) {
    const auto [first, last] = visited_.equal_range(hash_of(frame));
    return std::any_of(first, last, [&](const auto& visit) {
      if (accounting_ == Accounting::first_way) return true;
      ++effort_;
      for (std::size_t at = visit.second; !spent_[at].on_path; at = spent_[at].parent)
        if (remaining_.contains(spent_[at].write)) return false;
      return true;
    });
  }

  void record_dead_end() {
    constexpr std::size_t last_max = 4;
    dead_end_ = {.remaining = remaining_.answered(), .next = remaining_.candidates().answered};
    const auto end =
        std::find_if(path_.rbegin(), path_.rend() - 1, [&](const Frame& f) { return is_answered(f.move); });
    for (auto frame = end; frame != path_.rend() && dead_end_.last.size() < last_max; ++frame)
      if (frame->move != expiry_move && (frame == end || steps_[frame->move].transition.applied))
        dead_end_.last.push_back(frame->move);
    for (const Index step : dead_end_.next) {
      const auto state = after(end->state, steps_[step]);
      if (!state || dead_end_.stranded) continue;
      remaining_.take(step);
      dead_end_.stranded = remaining_.stranded_by(end->state, *state);
      dead_end_.strander = step;
      remaining_.put_back(step);
    }
  }

  std::span<const model::Step> steps_;
  Accounting accounting_;
  std::size_t effort_{};
  /// With TTLs, equal writes are not interchangeable: the one that began first may have met a value in time.
  bool has_ttls_ = std::ranges::any_of(
      steps_, [](const model::Step& step) { return step.transition.lifetime.latest != model::never; });
  model::RemainingSteps remaining_;
  std::vector<Frame> path_;
  std::vector<Spent> spent_{Spent{}};
  std::unordered_multimap<std::uint64_t, std::size_t> visited_;
  DeadEnd dead_end_;
};

std::pair<OrderSearch::Result, DeadEnd> find_order(std::span<const model::Step> steps, std::size_t effort_max) {
  using enum OrderSearch::Result;
  DeadEnd furthest;
  for (const Accounting accounting : {Accounting::first_way, Accounting::generous, Accounting::exact}) {
    OrderSearch search(steps, accounting);
    const auto result = search.run(effort_max);
    if ((result == found && accounting != Accounting::generous) ||
        (result == impossible && accounting != Accounting::first_way))
      return {result, search.dead_end()};
    if (accounting == Accounting::first_way) furthest = search.dead_end();
  }
  return {gave_up, furthest};
}

/// Returns the operations around a dead end, the latest writes in doubt, the write of an unexplained value, and the
/// last read of a value written there.
std::set<OpId> evidence(const AtomicHistory& history, std::span<const OpId> ids, std::span<const model::Step> steps,
                        const DeadEnd& end) {
  constexpr std::size_t in_doubt_max = 4;
  const model::Step& unexplained = steps[end.stranded.value_or(end.next.front())];
  std::set<OpId> ops;
  for (auto step = steps.rbegin(); step != steps.rend() && ops.size() < in_doubt_max; ++step)
    if (step->in_doubt() && step->began <= unexplained.ended) ops.insert(step->id);
  ops.insert(unexplained.id);
  for (const Index step : end.last) ops.insert(steps[step].id);
  for (const Index step : end.next) ops.insert(steps[step].id);
  const auto writer = std::ranges::find_if(ids, [&](OpId id) {
    return history[id].kind == AtomicOp::Kind::put && history[id].value == history[unexplained.id].answer.value;
  });
  if (writer != ids.end()) ops.insert(*writer);
  std::set<BytesView> written;
  for (const Index step : end.next) written.insert(history[steps[step].id].value);
  for (const Index step : end.last) written.insert(history[steps[step].id].value);
  const auto reader = std::find_if(steps.rbegin(), steps.rend(), [&](const model::Step& step) {
    return step.transition.value && written.contains(*history[step.id].answer.value);
  });
  if (reader != steps.rend()) ops.insert(reader->id);
  return ops;
}

std::string explanation(std::span<const model::Step> steps, const DeadEnd& end) {
  const std::string place = end.last.empty() ? "on an absent key" : fmt::format("after #{}", steps[end.last[0]].id);
  if (!end.stranded) return fmt::format("no order explains the answer to #{} {}", steps[end.next.front()].id, place);
  return fmt::format("no order explains the answers to both #{} and #{} {}", steps[end.strander].id,
                     steps[*end.stranded].id, place);
}

/// Counts the operations whose steps an exemption has changed as excused, and so the writes in doubt.
void count_steps(const AtomicHistory& history, const std::vector<model::Step>& steps, std::map<OpId, Exemption> changed,
                 Coverage& coverage) {
  const auto rule_of = [&](OpId id) { return history[id].listed ? "listing" : "linearizability"; };
  for (const model::Step& step : steps)
    if (step.in_doubt()) changed.emplace(step.id, Exemption::write_in_doubt);
  for (const auto& [id, exemption] : changed) coverage.excuse(rule_of(id), exemption);
  for (const model::Step& step : steps)
    if (!changed.contains(step.id)) coverage.judge(rule_of(step.id));
}

/// Allows one more exemption after each search that fails. Only the last search gets the whole effort.
void check_key(const AtomicHistory& history, std::span<const OpId> ids, const AtomicTolerance& tolerance,
               std::size_t effort_max, Verdict& verdict) {
  constexpr std::size_t brief_effort = 200'000;
  const auto strict = model::steps_of(history, ids, tolerance, Exemptions::none());
  const auto lenient = model::steps_of(history, ids, tolerance, Exemptions::all());
  std::map<OpId, Exemption> changed;
  auto steps = strict;
  for (std::size_t row = 0; steps != lenient;) {
    if (find_order(steps, std::min(brief_effort, effort_max)).first == OrderSearch::Result::found)
      return count_steps(history, strict, changed, verdict.coverage);
    const auto before = steps;
    while (steps == before) steps = model::steps_of(history, ids, tolerance, Exemptions(++row));
    for (const model::Step& step : before) {
      const auto same_start = std::ranges::equal_range(steps, step.began, {}, &model::Step::began);
      if (!std::ranges::contains(same_start, step)) changed[step.id] = exemption_table.at(row - 1).exemption;
    }
  }
  count_steps(history, strict, changed, verdict.coverage);
  const auto [result, dead_end] = find_order(steps, effort_max);
  if (result == OrderSearch::Result::found) return;
  const bool gave_up = result == OrderSearch::Result::gave_up;
  verdict.report(gave_up ? "undecided" : "linearizability", history[ids.front()].key,
                 (gave_up ? "the search gave up; so far " : "") + explanation(steps, dead_end),
                 evidence(history, ids, steps, dead_end));
}

/// Reports a version under which two values were shown. No order explains that either, but this names the cause.
/// check_key() counts these operations.
void check_versions(const AtomicHistory& history, std::span<const OpId> ids, const AtomicTolerance& tolerance,
                    Verdict& verdict) {
  std::map<std::uint64_t, std::pair<OpId, BytesView>> first_shown;
  for (const OpId id : ids) {
    const AtomicOp& op = history[id];
    const bool has_written = op.kind == AtomicOp::Kind::put && op.answer.applied;
    if (op.outcome() != Outcome::done || op.answer.version.value_or(0) == 0 || !(has_written || op.answer.value))
      continue;
    const BytesView value = has_written ? op.value : *op.answer.value;
    if (op.ended() > tolerance.judged_until(op.key, Exemptions::all())) continue;
    const auto [other, shown] = first_shown.try_emplace(*op.answer.version, id, value).first->second;
    if (shown != value)
      verdict.report("versions", op.key, fmt::format("#{} and #{} have different values under one version", other, id),
                     {other, id});
  }
}

}  // namespace

void check_linearizable(const AtomicHistory& history, const AtomicTolerance& tolerance, Verdict& verdict,
                        std::size_t effort_max) {
  std::map<std::size_t, std::vector<OpId>> by_key;
  for (OpId id = 0; id < history.size(); ++id) by_key[history[id].key].push_back(id);
  for (const auto& [key, ids] : by_key) {
    check_key(history, ids, tolerance, effort_max, verdict);
    check_versions(history, ids, tolerance, verdict);
  }
}

std::vector<Violation> check_linearizable(const AtomicHistory& history, const AtomicTolerance& tolerance,
                                          std::size_t effort_max) {
  Verdict verdict;
  check_linearizable(history, tolerance, verdict, effort_max);
  return verdict.take();
}

}  // namespace starling::sim
