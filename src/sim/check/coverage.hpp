#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "sim/check/exemptions.hpp"

namespace starling::sim {

/// Counts, for each rule, the operations that it judged and those that an exemption excused.
struct Coverage {
  struct Count {
    std::uint64_t judged{};
    std::map<Exemption, std::uint64_t> excused;

    std::uint64_t all() const;
  };

  void judge(const std::string& rule, std::uint64_t operations = 1) { rules[rule].judged += operations; }
  void excuse(const std::string& rule, Exemption exemption) { ++rules[rule].excused[exemption]; }
  void add(const Coverage& other);

  /// Returns a table with a line for each rule.
  std::string text() const;
  /// Returns {rule: {judged, excused: {exemption: count}}}.
  template <class Json>
  Json json() const {
    Json object = Json::object();
    for (const auto& [rule, count] : rules) {
      object[rule] = {{"judged", count.judged}, {"excused", Json::object()}};
      for (const auto& [exemption, times] : count.excused)
        object[rule]["excused"][std::string(name_of(exemption))] = times;
    }
    return object;
  }

  std::map<std::string, Count> rules;
};

}  // namespace starling::sim
