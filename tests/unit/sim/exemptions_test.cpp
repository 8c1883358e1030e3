#include <doctest/doctest.h>

#include <fstream>
#include <regex>
#include <sstream>

#include "sim/check/violation.hpp"

namespace starling::sim {
namespace {

/// Returns the text of the guarantees on one line, without emphasis and link targets.
std::string guarantees_as_text() {
  std::ostringstream page;
  page << std::ifstream(STARLING_GUARANTEES).rdbuf();
  const std::string plain = std::regex_replace(page.str(), std::regex(R"(\*\*|\[|\]\([^)]*\))"), "");
  return std::regex_replace(plain, std::regex(R"(\s+)"), " ");
}

TEST_CASE("every exemption has its own row, and quotes the guarantees") {
  const std::string guarantees = guarantees_as_text();
  std::set<std::string_view> names;
  for (std::size_t row = 0; row < exemption_table.size(); ++row) {
    const auto& [exemption, name, quote] = exemption_table[row];
    CHECK(static_cast<std::size_t>(exemption) == row);
    CHECK(names.insert(name).second);
    CHECK(quote.size() > 20);
    CHECK_MESSAGE(guarantees.contains(quote), std::string(quote));
  }
}

TEST_CASE("a case is counted as excused only by the exemption that it needs") {
  Verdict verdict;
  verdict.judge(0, {{"rule", 1}, {"rule", 2}, {"rule", 3}}, [](Exemptions allowed) {
    Verdict::Breaches breaches{{{"rule", 3}, "wrong"}};
    if (!allowed.has(Exemption::lost_disk)) breaches.push_back({{"rule", 2}, "lost"});
    return breaches;
  });
  CHECK(verdict.coverage.rules.at("rule").judged == 2);
  CHECK(verdict.coverage.rules.at("rule").excused == std::map<Exemption, std::uint64_t>{{Exemption::lost_disk, 1}});
  CHECK(verdict.take().at(0).what == "wrong");
}

}  // namespace
}  // namespace starling::sim
