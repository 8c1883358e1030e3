#include "runtime/net/wait_for_addresses.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>
#include <utility>

#include "runtime/net/host_names.hpp"
#include "runtime/net/sockaddr.hpp"
#include "runtime/process.hpp"

namespace starling::runtime {

namespace {

constexpr std::uint64_t again_after_ms = 1000;
constexpr Duration tell_after = 3s;
constexpr Duration tell_again = 30s;

/// Asks for each name until it is known. Nothing else of the node runs yet.
class Waiting {
 public:
  Waiting(const std::vector<std::string>& names, Log& log)
      : log_(log),
        unknown_(names.begin(), names.end()),
        next_word_(loop_.now() + tell_after),
        names_(loop_, [this](const names::Answer& answer) { on_answer(answer); }),
        again_([this](uv_timer_t* timer) { return uv_timer_init(loop_.get(), timer); }),
        signals_(loop_, [this] {
          stopped_ = true;
          loop_.stop();
        }) {
    again_->data = this;
  }

  /// False if the node was asked to stop.
  bool run() {
    uv_timer_start(
        again_.get(), [](uv_timer_t* timer) { static_cast<Waiting*>(timer->data)->ask(); }, 0, again_after_ms);
    loop_.run();
    return !stopped_;
  }
  const Hosts& hosts() const { return hosts_; }

 private:
  void ask() {
    for (const std::string& name : unknown_) names_.ask(name);
    if (loop_.now() < next_word_) return;
    next_word_ = loop_.now() + tell_again;
    log_.warning(
        fmt::format("this node waits until {} can be looked up, which its settings name as its own address{}. "
                    "It asks every second; check the name service, or the [listen] and [announce] sections",
                    fmt::join(unknown_, " and "), why_.empty() ? "" : " (" + why_ + ")"));
  }

  void on_answer(const names::Answer& answer) {
    why_ = answer.why;
    auto addresses = addresses_of(answer);
    if (addresses.empty()) return;
    hosts_[answer.host] = std::move(addresses);
    unknown_.erase(answer.host);
    if (unknown_.empty()) loop_.stop();
  }

  Log& log_;
  Loop loop_;
  std::set<std::string> unknown_;
  std::string why_;
  Hosts hosts_;
  Instant next_word_;
  bool stopped_ = false;
  HostNames names_;
  Handle<uv_timer_t> again_;
  StopSignals signals_;
};

}  // namespace

std::vector<Address> own_addresses() {
  std::vector<Address> own;
  uv_interface_address_t* interfaces = nullptr;
  int count = 0;
  if (uv_interface_addresses(&interfaces, &count) != 0) return own;
  for (int i = 0; i < count; ++i) {
    Address address = to_address(reinterpret_cast<const sockaddr*>(&interfaces[i].address));
    address.port = 0;
    own.push_back(address);
  }
  uv_free_interface_addresses(interfaces, count);
  return own;
}

Result<std::optional<Doors>> wait_for_doors(const Settings& settings, Log& log) {
  Hosts hosts;
  if (const auto names = names_in_doors(settings); !names.empty()) {
    Waiting waiting(names, log);
    if (!waiting.run()) return std::nullopt;
    hosts = waiting.hosts();
  }
  return find_doors(settings, hosts, own_addresses());
}

}  // namespace starling::runtime
