#include "sim/check/coverage.hpp"

#include <fmt/format.h>

namespace starling::sim {

std::uint64_t Coverage::Count::all() const {
  std::uint64_t sum = judged;
  for (const auto& [exemption, times] : excused) sum += times;
  return sum;
}

void Coverage::add(const Coverage& other) {
  for (const auto& [rule, count] : other.rules) {
    rules[rule].judged += count.judged;
    for (const auto& [exemption, times] : count.excused) rules[rule].excused[exemption] += times;
  }
}

std::string Coverage::text() const {
  std::string table = fmt::format("{:16}{:>10}{:>10}\n", "rule", "judged", "excused");
  for (const auto& [rule, count] : rules) {
    table += fmt::format("{:16}{:10}{:10}", rule, count.judged, count.all() - count.judged);
    const char* separator = "  ";
    for (const auto& [exemption, times] : count.excused) {
      table += fmt::format("{}{} {}", separator, name_of(exemption), times);
      separator = ", ";
    }
    table += '\n';
  }
  return table;
}

}  // namespace starling::sim
