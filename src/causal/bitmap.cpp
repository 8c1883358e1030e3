#include "causal/bitmap.hpp"

namespace starling::causal {

std::uint32_t end_of_run(const Bitmap& bitmap, std::uint32_t first) {
  const std::uint64_t max = bitmap.maximum();
  std::uint64_t last = first;
  // Strides double while the run goes on, then halve into its end.
  std::uint64_t stride = 1;
  while (last + stride <= max && bitmap.containsRange(last + 1, last + stride + 1)) {
    last += stride;
    stride *= 2;
  }
  for (stride /= 2; stride > 0; stride /= 2)
    if (last + stride <= max && bitmap.containsRange(last + 1, last + stride + 1)) last += stride;
  return static_cast<std::uint32_t>(last);
}

std::vector<Run> runs_of(const Bitmap& bitmap) {
  constexpr std::uint64_t stepped_max = 32;  // a longer run is searched for its end
  std::vector<Run> runs;
  if (bitmap.isEmpty()) return runs;
  for (auto it = bitmap.begin(); it != bitmap.end();) {
    if (runs.empty() || runs.back().last + 1 != *it) runs.push_back({*it, *it});
    Run& run = runs.back();
    run.last = *it;
    if (run.last - run.first < stepped_max) {
      ++it;
    } else {
      run.last = end_of_run(bitmap, *it);
      skip_to(it, static_cast<std::uint32_t>(run.last + 1));  // counter_max leaves room for the one.
    }
  }
  return runs;
}

}  // namespace starling::causal
