#include "transfer/report.hpp"

namespace starling::transfer {

wire::ChangeReport report_change(const Transfer& transfer, const port::View& view) {
  const auto& arrivals = transfer.arrivals();
  const auto& leftovers = transfer.leftovers();
  return {.epoch = view.ring.epoch(),
          .arriving = static_cast<std::uint32_t>(arrivals.missing()),
          .arrived = static_cast<std::uint32_t>(arrivals.held()),
          .rows = arrivals.rows(),
          .bytes = arrivals.bytes(),
          // Before it is known what is left, something may be.
          .leftovers = leftovers.known() ? static_cast<std::uint32_t>(leftovers.kept()) : 1,
          .waits_for = arrivals.waits_for(view)};
}

}  // namespace starling::transfer
