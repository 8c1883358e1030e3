#include "runtime/net/host_names.hpp"

#include <utility>

namespace starling::runtime {

HostNames::HostNames(Loop& loop, std::function<void(const os::Answer&)> on_answer)
    : on_answer_(std::move(on_answer)),
      answered_([&loop](uv_async_t* async) {
        return uv_async_init(loop.get(), async, [](uv_async_t* woken) {
          auto* self = static_cast<HostNames*>(woken->data);
          if (self == nullptr) return;
          for (const os::Answer& answer : self->look_ups_.take()) self->on_answer_(answer);
        });
      }),
      look_ups_([this] { uv_async_send(answered_.get()); }) {
  answered_->data = this;
}

std::vector<Address> addresses_of(const os::Answer& answer) {
  std::vector<Address> addresses;
  for (const std::string& host : answer.numeric) {
    auto address = parse_address("[" + host + "]:1");
    if (!address) continue;
    address->port = 0;
    addresses.push_back(*address);
  }
  return addresses;
}

}  // namespace starling::runtime
