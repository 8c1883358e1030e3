#include "kvcli/data/trace_format.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>

#include "kvcli/output/member_words.hpp"

namespace starling::cli {

void say_trace(api::Client& client, const std::vector<api::TraceStep>& trace) {
  const auto members = client.ring().value_or(api::RingInfo()).members;  // every user may read the ring
  std::size_t width = 0;
  for (const api::TraceStep& step : trace) width = std::max(width, name_of(members, step.node).size());
  for (const api::TraceStep& step : trace)
    say(fmt::format("{:8.2f} ms  {:{}}  {}", std::chrono::duration<double, std::milli>(step.after).count(),
                    escape_for(stderr, name_of(members, step.node)), width, step.what));
}

void say_origins(const std::vector<api::Origin>& origins) {
  for (std::size_t i = 0; i < origins.size(); ++i)
    say(fmt::format("{}written {:%Y-%m-%d %H:%M:%S} UTC: write {} of {}",
                    origins.size() > 1 ? fmt::format("value {}: ", i + 1) : "",
                    std::chrono::floor<std::chrono::seconds>(origins[i].written), origins[i].write, origins[i].writer));
}

}  // namespace starling::cli
