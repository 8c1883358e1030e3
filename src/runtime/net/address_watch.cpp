#include "runtime/net/address_watch.hpp"

#include <utility>

#include "runtime/net/wait_for_addresses.hpp"

namespace starling::runtime {

namespace {

constexpr std::uint64_t own_lookup_period_ms = 2'000;

}  // namespace

AddressWatch::AddressWatch(Loop& loop, const Settings& settings, Endpoints current, Moved moved)
    : settings_(settings),
      current_(std::move(current)),
      moved_(std::move(moved)),
      watched_(endpoint_host_names(settings)),
      names_(loop, [this](const os::Answer& answer) { on_answer(answer); }),
      timer_([&loop](uv_timer_t* timer) { return uv_timer_init(loop.get(), timer); }) {
  if (watched_.empty()) return;
  timer_->data = this;
  const auto look_up = [](uv_timer_t* timer) {
    auto* self = static_cast<AddressWatch*>(timer->data);
    for (const std::string& name : self->watched_) self->names_.ask(name);
  };
  uv_timer_start(timer_.get(), look_up, own_lookup_period_ms, own_lookup_period_ms);
}

void AddressWatch::on_answer(const os::Answer& answer) {
  auto addresses = addresses_of(answer);
  if (addresses.empty()) return;
  hosts_[answer.host] = std::move(addresses);
  if (hosts_.size() != watched_.size()) return;
  const auto next = follow_endpoints(current_, settings_, hosts_, own_addresses());
  if (next && next->peer.announced == current_.peer.announced && next->client.announced == current_.client.announced)
    return;
  if (next)
    current_ = *next;
  else
    watched_.clear();
  moved_(next);
}

}  // namespace starling::runtime
