#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/check/coverage.hpp"

namespace starling::sim {

/// A promise that was broken.
struct Violation {
  std::string rule;
  std::string what;
  std::size_t key{};
  std::set<std::size_t> ops{};  ///< the operations that show it, where the rule knows them
  std::optional<std::size_t> site{};  ///< of linked clusters: the one whose own monitors have found it
};

/// Of each rule and key the first violation; the others seldom tell more.
class Verdict {
 public:
  /// A rule, and an operation that it is applied to.
  using Case = std::pair<std::string, std::size_t>;
  struct Breach {
    Case of;
    std::string what;
    std::set<std::size_t> ops{};
  };
  using Breaches = std::vector<Breach>;

  void report(const std::string& rule, std::size_t key, std::string what, std::set<std::size_t> ops = {}) {
    if (reported_.emplace(rule, key).second) violations_.push_back({rule, std::move(what), key, std::move(ops)});
  }
  /// Reports the breaches that `find` returns in spite of all exemptions. Counts each case as judged, or as excused by
  /// the exemption that it needed.
  void judge(std::size_t key, const std::vector<Case>& cases, const std::function<Breaches(Exemptions)>& find);
  std::vector<Violation> take() { return std::move(violations_); }

  Coverage coverage;

 private:
  std::set<std::pair<std::string, std::size_t>> reported_;
  std::vector<Violation> violations_;
};

}  // namespace starling::sim
