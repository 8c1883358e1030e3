#include "coordinator/read_ahead.hpp"

#include "coordinator/in_flight.hpp"

namespace starling::coordinator {

Progress ReadAhead::begin(Step& step) {
  const PagesAhead* ahead = step.requests.pages_ahead().find(id_);
  return ahead != nullptr ? begin_round(ahead->scan, ahead->method, step) : Progress::finished;
}

Progress ReadAhead::on_pages(std::vector<storage::ScanAnswer> pages, Step& step) {
  if (PagesAhead* ahead = step.requests.pages_ahead().find(id_)) {
    if (!pages.empty()) ahead->replicas = answered();
    ahead->pages = std::move(pages);
    ahead->is_done = true;
    if (ahead->waiter != 0) step.requests.end_part(ahead->waiter);
  }
  return Progress::finished;
}

}  // namespace starling::coordinator
