#include "kvsim/scenario.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <iterator>
#include <map>
#include <sstream>

namespace starling::kvsim {

namespace {

/// A like number of new schedules then all pass with a chance of about 3 %.
constexpr std::uint64_t failures_wanted = 5;
constexpr std::uint64_t schedules_max = 200;

struct FailureRate {
  std::uint64_t failures{};
  std::uint64_t schedules{};
};

/// Counts only schedules after the failure's own, which would prove nothing.
FailureRate measure_failure_rate(sim::TrialConfig trial, const sim::Finding& failure) {
  FailureRate rate;
  for (; rate.failures < failures_wanted && rate.schedules < schedules_max; ++rate.schedules) {
    ++trial.schedule;
    rate.failures += sim::run_apart(trial).shares_rule_with(failure) ? 1 : 0;
  }
  return rate;
}

/// Turns "kvsim --seed 7 --sites" into the lines `seed = 7` and `sites = true`.
std::string options_as_ini(const std::string& command) {
  std::string lines;
  for (std::size_t at = command.find(" --"); at != std::string::npos; at = command.find(" --", at + 1)) {
    std::istringstream words(command.substr(at + 3));
    std::string name;
    std::string value;
    words >> name >> value;
    const bool is_flag = value.empty() || value.starts_with("--");
    lines += is_flag ? fmt::format("{} = true\n", name) : fmt::format("{} = {}\n", name, value);
  }
  return lines;
}

class ScenarioFormat : public CLI::ConfigBase {
 public:
  std::vector<CLI::ConfigItem> from_config(std::istream& file) const override {
    constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
    std::string text(std::istreambuf_iterator<char>(file), {});
    if (text.starts_with(byte_order_mark)) text.erase(0, byte_order_mark.size());
    std::ranges::replace(text, '\r', '\n');
    std::istringstream lines(text);
    // CLI11 joins the values of one name only if they are adjacent, and ignores the others.
    std::map<std::string, std::vector<std::string>> values;
    for (const CLI::ConfigItem& item : ConfigBase::from_config(lines))
      std::ranges::copy(item.inputs, std::back_inserter(values[item.fullname()]));
    if (!values.contains("seed") || !values.contains("fault"))
      throw CLI::ValidationError("a scenario needs the lines 'seed = N' and 'fault = ...', if only 'fault = none'");
    std::vector<CLI::ConfigItem> items;
    items.reserve(values.size());
    for (auto& [name, inputs] : values) items.push_back({.parents = {}, .name = name, .inputs = std::move(inputs)});
    return items;
  }
};

}  // namespace

std::shared_ptr<CLI::Config> scenario_format() { return std::make_shared<ScenarioFormat>(); }

bool save_scenario(const Plan& plan, const Shortest& failure) {
  sim::TrialConfig trial = failure.trial;
  const std::vector<sim::FaultSpec> faults = sim::fault_specs_of(trial);
  trial.faults = faults;
  trial.only.reset();
  fmt::print("trying up to {} other schedules\n", schedules_max);
  std::fflush(stdout);
  const FailureRate rate = measure_failure_rate(trial, failure.finding);
  const std::string outcome = fmt::format("broke '{}' in {} of {} other schedules", failure.finding.rules.front(),
                                          rate.failures, rate.schedules);

  trial.faults.reset();
  std::ofstream file(plan.save);
  file << "# Before the fix, this " << outcome << ".\n" << options_as_ini(replay_command(plan, trial));
  file << "schedules = " << rate.schedules + 1 << "\n";
  if (faults.empty()) file << "fault = none\n";
  for (const sim::FaultSpec& fault : faults) file << "fault = \"" << to_text(fault) << "\"\n";
  if (!file.flush()) {
    fmt::print(stderr, "kvsim: {} cannot be written: {}\n", plan.save, std::strerror(errno));
    return false;
  }
  fmt::print("{}: the scenario {}\nrun it with: kvsim --scenario {}\n", plan.save, outcome, plan.save);
  if (rate.failures < failures_wanted)
    fmt::print(
        "That is too rare to outlast a change of the product. Move or add faults until it fails more often, or "
        "write a scenario in C++ that forces the order of events.\n");
  return true;
}

}  // namespace starling::kvsim
