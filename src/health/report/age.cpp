#include "health/report/age.hpp"

#include <fmt/format.h>

namespace starling::health {
namespace {

/// The headers of a proxy such as nginx take about 300 entries, and a node refuses a context of about 7,000.
constexpr std::uint64_t context_entries_warned = 100;
/// Monthly replacements of all nodes add that many in over fifty years.
constexpr std::uint64_t actors_warned = 2000;

}  // namespace

void add_age(const ring::Ring& ring, const port::Age& age, port::StatusReply& status) {
  status.age = age;
  const char* remedy = ring.policy().allows(ring::Feature::baselines)
                           ? "while a majority of the members is connected, and those of restored keys after 'kvcli "
                             "restore --close'"
                           : "after 'kvcli cluster upgrade finish'";
  if (age.context_entries >= context_entries_warned)
    status.warnings.push_back(
        fmt::format("contexts list up to {} actors, and HTTP proxies refuse them from about 300. They shrink {}",
                    age.context_entries, remedy));
  if (age.actors >= actors_warned)
    status.warnings.push_back(fmt::format(
        "a partition has had {} actors, and each costs memory and CPU time for good. Crashes add them, so look for a "
        "node that restarts in a loop. To be rid of them, move the data to a new cluster with 'kvcli export'",
        age.actors));
}

}  // namespace starling::health
