#include "coordinator/read_ahead.hpp"

#include "coordinator/in_flight.hpp"

namespace starling::coordinator {

Progress ReadAhead::on_pages(std::vector<storage::ScanAnswer> pages, Step& step) {
  ahead_->pages = std::move(pages);
  ahead_->reader = last_peer(step);
  return finish(step);
}

Progress ReadAhead::finish(Step& step) {
  ahead_->is_done = true;
  if (ahead_->waiter != 0) step.requests.schedule(ahead_);
  return Progress::finished;
}

}  // namespace starling::coordinator
