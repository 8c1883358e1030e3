#include "sim/check/story.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>

namespace starling::sim {

namespace {

std::string_view word(Outcome outcome) {
  switch (outcome) {
    case Outcome::pending: return "no answer";
    case Outcome::done: return "done";
    case Outcome::refused: return "refused";
    case Outcome::in_doubt: return "in doubt";
  }
  return "";
}

std::string_view word(Op::Strength strength) {
  switch (strength) {
    case Op::Strength::one: return "one";
    case Op::Strength::majority: return "quorum";
    case Op::Strength::all: return "all";
  }
  return "";
}

std::string wish(const Op& op, OpId id) {
  constexpr std::string_view ranged[]{"", "query", "count", "watch", "range delete"};
  if (op.ranged != Op::Ranged::none)
    return fmt::format("{}, r={}", ranged[static_cast<std::size_t>(op.ranged)], word(op.strength));
  const std::string ttl = op.ttl ? fmt::format(", TTL {} ms", *op.ttl / 1ms) : "";
  switch (op.kind) {
    case Op::Kind::get:
      return fmt::format("{}, r={}", op.reader == Op::Reader::backup ? "backup" : op.scanned ? "scan" : "get",
                         word(op.strength));
    case Op::Kind::touch: return fmt::format("touch{}, w={}", ttl, word(op.strength));
    case Op::Kind::put:
      return fmt::format("{}{} of value {} over {}{}, w={}", op.sloppy ? "sloppy " : "",
                         op.replace ? "overwrite" : "put", id, op.covers, ttl, word(op.strength));
    case Op::Kind::remove:
      return op.unread
                 ? fmt::format("delete of whatever is there, w={}", word(op.strength))
                 : fmt::format("{}delete over {}, w={}", op.sloppy ? "sloppy " : "", op.covers, word(op.strength));
  }
  return "";
}

std::string answer(const Op& op, const Attempt& attempt) {
  if (attempt.outcome != Outcome::done) return fmt::format("{}: {}", word(attempt.outcome), attempt.words);
  if (op.ranged != Op::Ranged::none) return "a page";
  if (op.is_write()) return op.kind == Op::Kind::touch && !op.found ? "not found" : "done";
  return fmt::format("{}{}", op.values, op.phantoms.empty() ? "" : " and what nobody wrote");
}

/// Lines by the time at which they belong; what happens at once stays in the order of its telling.
class Telling {
 public:
  void tell(Instant at, std::string_view line) {
    const double seconds = std::chrono::duration<double>(at.since_start).count();
    lines_.emplace(at, fmt::format("  {:10.4f} s  {}\n", seconds, line));
  }
  std::string text() const {
    std::string text;
    for (const auto& [at, line] : lines_) text += line;
    return text;
  }

 private:
  std::multimap<Instant, std::string> lines_;
};

std::string wish(const AtomicOp& op, OpId) {
  std::string text = op.listed ? "listing" : op.kind == AtomicOp::Kind::get ? "get" : "delete";
  if (op.kind == AtomicOp::Kind::put) text = fmt::format("put \"{:.40}\"", op.value);
  if (op.kind == AtomicOp::Kind::add) text = fmt::format("add {}", op.addend);
  if (op.if_version) text += *op.if_version == 0 ? " if absent" : fmt::format(" if version {}", *op.if_version);
  if (op.if_value) text += fmt::format(" if \"{:.40}\"", *op.if_value);
  if (op.if_present) text += " if present";
  if (op.ttl) text += fmt::format(", TTL {} ms", *op.ttl / 1ms);
  return "atomic " + text + (op.keep_ttl ? ", keeping the TTL" : "");
}

std::string answer(const AtomicOp& op, const Attempt& attempt) {
  if (attempt.outcome != Outcome::done) return fmt::format("{}: {}", word(attempt.outcome), attempt.words);
  std::vector<std::string> parts;
  if (op.kind != AtomicOp::Kind::get) parts.emplace_back(op.answer.applied ? "applied" : "not applied");
  if (op.answer.found == false) parts.emplace_back("absent");
  if (op.answer.value) parts.push_back(fmt::format("\"{:.40}\"", *op.answer.value));
  if (op.answer.version > 0U) parts.push_back(fmt::format("version {}", *op.answer.version));
  if (op.answer.expires == true) parts.emplace_back("with a TTL");
  return fmt::format("{}", fmt::join(parts, ", "));
}

/// Tells these operations, and the faults around their time.
template <class Ops>
std::string tell_all(const Ops& ops, const std::set<OpId>& ids, const std::vector<Fault>& faults) {
  constexpr Duration margin = 30s;
  Telling telling;
  Instant first{Duration::max()};
  Instant last;
  for (const OpId id : ids) {
    const auto& op = ops[id];
    for (const Attempt& attempt : op.attempts) {
      const std::string node = attempt.host == any_host ? "a node" : host_label(op.site, attempt.host);
      telling.tell(attempt.began, fmt::format("#{:<4} client {} asks {}: {}{}", id, op.client, node, wish(op, id),
                                              &attempt == &op.attempts.front() ? "" : ", again"));
      if (attempt.outcome != Outcome::pending)
        telling.tell(attempt.ended, fmt::format("#{:<4}   {} answers: {}", id, node, answer(op, attempt)));
      first = std::min(first, attempt.began);
      last = std::max(last, attempt.ended);
    }
  }
  for (const Fault& fault : faults) {
    if (fault.ends < first - margin || fault.begins > last + margin) continue;
    telling.tell(fault.begins, fmt::format("  * {}", fault.what));
    telling.tell(fault.ends, fmt::format("  * {} ({})", fault.mended, fault.what));
  }
  return telling.text();
}

}  // namespace

std::string story_of(const History& history, std::size_t key, const std::vector<Fault>& faults) {
  std::set<OpId> ids;
  for (OpId id = 0; id < history.ops.size(); ++id)
    if (history.ops[id].key == key) ids.insert(id);
  return story_of(history, ids, faults);
}

std::string story_of(const History& history, const std::set<OpId>& ids, const std::vector<Fault>& faults) {
  return tell_all(history.ops, ids, faults);
}

std::string story_of(const AtomicHistory& history, const std::set<OpId>& ids, const std::vector<Fault>& faults) {
  return tell_all(history, ids, faults);
}

}  // namespace starling::sim
