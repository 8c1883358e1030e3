#include "kvcheck/judgement.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "kvcheck/service.hpp"
#include "sim/check/linearizability.hpp"
#include "sim/check/query_rules.hpp"
#include "sim/check/story.hpp"

namespace starling::kvcheck {

namespace {

using nlohmann::json;

constexpr std::size_t failures_shown = 20;

double seconds(Duration duration) { return std::chrono::duration<double>(duration).count(); }

/// Returns the operations that a violation names and their neighbours, or else the key's last ones.
std::set<sim::OpId> excerpt(const std::vector<sim::OpId>& of_key, const sim::Violation& violation) {
  const std::ptrdiff_t neighbours = violation.ops.empty() ? 30 : 5;
  std::set<sim::OpId> shown;
  const auto show_around = [&](auto op) {
    shown.insert(op - std::min(neighbours, op - of_key.begin()), op + std::min(neighbours, of_key.end() - op));
  };
  if (violation.ops.empty()) show_around(of_key.end());
  for (const sim::OpId id : violation.ops) show_around(std::ranges::lower_bound(of_key, id));
  return shown;
}

json key_violations(const Recording& run, sim::Coverage& coverage) {
  json all = json::array();
  const auto add = [&](const sim::Violation& violation, const std::string& story) {
    all.push_back(
        {{"rule", violation.rule}, {"key", run.keys[violation.key]}, {"what", violation.what}, {"history", story}});
  };
  sim::History history = run.plain;  // gains a read for each item of a query
  sim::Verdict plain;
  check_with_queries(history, run.queries, run.ending, plain);
  std::vector<std::vector<sim::OpId>> by_key(run.keys.size());
  for (sim::OpId id = 0; id < history.ops.size(); ++id) by_key[history.ops[id].key].push_back(id);
  for (const sim::Violation& violation : plain.take())
    add(violation, story_of(history, excerpt(by_key[violation.key], violation), run.faults));
  sim::Verdict atomic;
  check_linearizable(run.atomic, run.tolerance, atomic);
  for (const sim::Violation& violation : atomic.take()) add(violation, story_of(run.atomic, violation.ops, run.faults));
  coverage.add(plain.coverage);
  coverage.add(atomic.coverage);
  return all;
}

json first_failures(const Recording& run, const std::vector<const Request*>& failures, Instant from = {}) {
  json first = json::array();
  for (const Request* failure : failures)
    if (const sim::Attempt& attempt = failure->attempt; attempt.ended >= from && first.size() < failures_shown)
      first.push_back(
          {{"at", seconds(attempt.ended.since_start)}, {"key", run.keys[failure->key]}, {"error", attempt.words}});
  return first;
}

void add_service_violations(const Recording& run, const Service& service, json& violations) {
  const auto add = [&](const char* rule, const std::string& what, const json& failures) {
    std::string lines;
    for (const json& failure : failures)
      lines += fmt::format("  {:10.4f} s  {}: {}\n", failure.value("at", 0.0), failure.value("key", ""),
                           failure.value("error", ""));
    violations.push_back({{"rule", rule}, {"key", nullptr}, {"what", what}, {"history", lines}});
  };
  const auto when = [](const Stretch& stretch) {
    return fmt::format("for {:.1f} s from {:.1f} s on", seconds(stretch.length), seconds(stretch.began.since_start));
  };
  if (service.share() < run.limits.served_min)
    add("availability", fmt::format("{} of {} possible requests failed", service.unserved.size(), service.possible),
        first_failures(run, service.unserved));
  if (service.longest_gap.length > run.limits.gap_max)
    add("availability", "no request was served " + when(service.longest_gap),
        first_failures(run, service.unserved, service.longest_gap.began));
  if (service.longest_unreported.length > run.limits.gap_max)
    add("status", "status reported no problem while requests failed " + when(service.longest_unreported),
        first_failures(run, service.unreported, service.longest_unreported.began));
  if (std::ranges::none_of(run.requests, [](const Request& r) { return r.attempt.outcome == sim::Outcome::done; }))
    add("undecided", "no operation succeeded, so there is nothing to judge", json::array());
}

json operation_counts(const Recording& run) {
  const auto count = [&](sim::Outcome outcome) {
    return std::ranges::count(run.plain.ops, outcome, &sim::Op::outcome) +
           std::ranges::count(run.atomic, outcome, &sim::AtomicOp::outcome);
  };
  return {{"total", run.plain.ops.size() + run.atomic.size()},
          {"done", count(sim::Outcome::done)},
          {"refused", count(sim::Outcome::refused)},
          {"in_doubt", count(sim::Outcome::in_doubt)}};
}

}  // namespace

json judge(const Recording& run, sim::Coverage& coverage) {
  const Service service = measure_service(run);
  coverage.add(service.coverage);
  json violations = key_violations(run, coverage);
  add_service_violations(run, service, violations);
  const bool failed = std::ranges::any_of(violations, [](const json& one) { return one["rule"] != "undecided"; });
  const char* otherwise = violations.empty() ? "passed" : "undecided";
  return {{"verdict", failed ? "failed" : otherwise},
          {"operations", operation_counts(run)},
          {"keys", run.keys.size()},
          {"availability",
           {{"possible", service.possible},
            {"served", service.served()},
            {"share", service.share()},
            {"longest_gap", seconds(service.longest_gap.length)},
            {"longest_gap_at", seconds(service.longest_gap.began.since_start)}}},
          {"unreported_failures",
           {{"count", service.unreported.size()}, {"first", first_failures(run, service.unreported)}}},
          {"rules", coverage.json<json>()},
          {"violations", violations}};
}

std::string text_of(const json& verdict, const sim::Coverage& coverage) {
  std::string text;
  for (const json& one : verdict["violations"])
    text +=
        fmt::format("{}{}: {}\n{}\n", one.value("rule", ""), one["key"].is_null() ? "" : ", key " + one["key"].dump(),
                    one.value("what", ""), one.value("history", ""));
  text += coverage.text() + '\n';
  const json& counts = verdict["operations"];
  const json& availability = verdict["availability"];
  text +=
      fmt::format("operations    {} on {} keys: {} done, {} refused, {} in doubt\n", counts["total"].dump(),
                  verdict["keys"].dump(), counts["done"].dump(), counts["refused"].dump(), counts["in_doubt"].dump());
  text += fmt::format("availability  {} of {} possible requests served, longest gap {:.2f} s\n",
                      availability["served"].dump(), availability["possible"].dump(),
                      availability.value("longest_gap", 0.0));
  text += fmt::format("unreported    {} failures while status was healthy\n",
                      verdict["unreported_failures"]["count"].dump());
  return text + fmt::format("verdict       {}\n", verdict.value("verdict", ""));
}

}  // namespace starling::kvcheck
