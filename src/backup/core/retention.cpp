#include "backup/core/retention.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <tuple>

#include "base/ensure.hpp"

namespace starling::backup {
namespace {

/// Returns the full backup that a backup descends from, and the number of steps to it. An increment whose manifest or
/// base is lost belongs to the chain in its name.
std::pair<std::string, std::size_t> find_root(const std::map<std::string, std::string>& bases, std::string name) {
  std::size_t depth = 0;
  for (; depth < bases.size() && bases.contains(bases.at(name)); ++depth) name = bases.at(name);
  const std::size_t plus = name.find('+');
  return {name.substr(0, plus), plus == std::string::npos ? depth : depth + bases.size()};
}

}  // namespace

bool is_scheduled_name(std::string_view name) {
  std::string shape(name);
  std::ranges::replace_if(
      shape, [](char c) { return c >= '0' && c <= '9'; }, '0');
  return shape == "backup-00000000T000000.000Z" || shape == "backup-00000000T000000.000Z+00000000T000000.000Z";
}

std::string scheduled_name(std::string_view chain, std::int64_t time_ms) {
  return fmt::format("{}{}{:%Y%m%dT%H%M%S}.{:03}Z", chain, chain.empty() ? "backup-" : "+", fmt::gmtime(time_ms / 1000),
                     time_ms % 1000);
}

void place_unnumbered(std::vector<ScheduledBackup>& backups, std::string_view now) {
  const std::vector<ScheduledBackup> before = backups;
  for (ScheduledBackup& backup : backups) {
    if (backup.sequence != 0 || backup.begun > now) continue;
    for (const ScheduledBackup& other : before)
      if (!other.begun.empty() && other.begun < backup.begun)
        backup.sequence = std::max(backup.sequence, other.sequence);
  }
}

std::vector<ScheduledChain> group_chains(std::vector<ScheduledBackup> backups) {
  std::map<std::string, std::string> bases;
  for (const ScheduledBackup& backup : backups) bases[backup.name] = backup.base;
  std::ranges::sort(backups, {}, [&](const ScheduledBackup& backup) {
    return std::tuple(find_root(bases, backup.name).second, backup.sequence, backup.name);
  });
  struct Ranked {
    std::uint64_t sequence{};
    std::string begun;
    ScheduledChain chain;
  };
  std::map<std::string, Ranked> by_root;
  for (const ScheduledBackup& backup : backups) {
    const std::string root = find_root(bases, backup.name).first;
    auto& [sequence, begun, chain] = by_root[root];
    sequence = std::max(sequence, backup.sequence);
    if (begun.empty()) begun = backup.begun;
    chain.name = root;
    chain.incomplete = backup.incomplete && (chain.backups.empty() || chain.incomplete);
    chain.backups.push_back(backup.name);
    chain.damaged |= backup.damaged;
    chain.pinned |= backup.pinned;
  }
  auto ranked = by_root | std::views::values | std::ranges::to<std::vector>();
  std::ranges::sort(ranked, std::greater(),
                    [](const Ranked& one) { return std::tie(one.sequence, one.begun, one.chain.name); });
  return ranked | std::views::transform(&Ranked::chain) | std::ranges::to<std::vector>();
}

std::vector<ScheduledChain> surplus_chains(const std::vector<ScheduledChain>& chains, std::size_t keep) {
  ensure(keep > 0, "one undamaged chain always stays");
  auto older = chains.begin();
  for (; older != chains.end() && keep > 0; ++older) keep -= older->damaged ? 0 : 1;
  const auto complete = std::ranges::find_if(chains, [](const auto& one) { return !one.damaged && !one.incomplete; });
  std::vector<ScheduledChain> surplus;
  for (auto chain = chains.end(); chain != older;)
    if (--chain != complete) surplus.push_back(*chain);
  return surplus;
}

}  // namespace starling::backup
