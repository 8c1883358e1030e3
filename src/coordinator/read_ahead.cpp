#include "coordinator/read_ahead.hpp"

#include "coordinator/in_flight.hpp"

namespace starling::coordinator {

PagesAheadTable::Handle PagesAheadTable::add(PagesAhead pages) {
  pages.id = ++last_id_;
  schedule(last_id_);
  return {&pages_.emplace(last_id_, std::move(pages)).first->second, Erase{this}};
}

PagesAhead* PagesAheadTable::find(std::uint64_t id) {
  const auto found = pages_.find(id);
  return found == pages_.end() ? nullptr : &found->second;
}

Progress ReadAhead::begin(Step& step) {
  const PagesAhead* ahead = step.requests.pages_ahead().find(id_);
  return ahead != nullptr ? begin_round(ahead->scan, ahead->method, step) : Progress::finished;
}

Progress ReadAhead::on_pages(std::vector<storage::ScanAnswer> pages, Step& step) {
  PagesAheadTable& table = step.requests.pages_ahead();
  if (PagesAhead* ahead = table.find(id_)) {
    if (!pages.empty()) ahead->reader = last_peer(step);
    ahead->pages = std::move(pages);
    ahead->is_done = true;
    if (ahead->waiter != 0) table.schedule(id_);
  }
  return Progress::finished;
}

}  // namespace starling::coordinator
