#include "runtime/net/wait_for_addresses.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>
#include <utility>

#include "runtime/net/host_names.hpp"
#include "runtime/net/sockaddr.hpp"
#include "runtime/process/process.hpp"

namespace starling::runtime {

namespace {

constexpr std::uint64_t resolve_retry_ms = 1000;
constexpr Duration first_resolve_warning = 3s;
constexpr Duration resolve_warning_interval = 30s;

/// Retries host names until all resolve, on its own event loop, before the node starts.
class StartupResolver {
 public:
  StartupResolver(const std::vector<std::string>& names, Log& log)
      : log_(log),
        unresolved_(names.begin(), names.end()),
        next_warning_(loop_.now() + first_resolve_warning),
        names_(loop_, [this](const os::Answer& answer) { on_answer(answer); }),
        retry_timer_([this](uv_timer_t* timer) { return uv_timer_init(loop_.get(), timer); }),
        signals_(loop_, [this] {
          stopped_ = true;
          loop_.stop();
        }) {
    retry_timer_->data = this;
  }

  /// Blocks until all names resolve. Returns false if a stop signal came first.
  bool run() {
    uv_timer_start(
        retry_timer_.get(), [](uv_timer_t* timer) { static_cast<StartupResolver*>(timer->data)->resolve(); }, 0,
        resolve_retry_ms);
    loop_.run();
    return !stopped_;
  }
  const Hosts& hosts() const { return hosts_; }

 private:
  void resolve() {
    for (const std::string& name : unresolved_) names_.ask(name);
    if (loop_.now() < next_warning_) return;
    next_warning_ = loop_.now() + resolve_warning_interval;
    log_.warning(
        fmt::format("this node waits until {} can be looked up, which its settings name as its own address{}. "
                    "It asks every second; check the name service, or the [listen] and [announce] sections",
                    fmt::join(unresolved_, " and "), last_error_.empty() ? "" : " (" + last_error_ + ")"));
  }

  void on_answer(const os::Answer& answer) {
    last_error_ = answer.why;
    auto addresses = addresses_of(answer);
    if (addresses.empty()) return;
    hosts_[answer.host] = std::move(addresses);
    unresolved_.erase(answer.host);
    if (unresolved_.empty()) loop_.stop();
  }

  Log& log_;
  Loop loop_;
  std::set<std::string> unresolved_;
  std::string last_error_;
  Hosts hosts_;
  Instant next_warning_;
  bool stopped_ = false;
  HostNames names_;
  Handle<uv_timer_t> retry_timer_;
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

Result<std::optional<Endpoints>> wait_for_endpoints(const Settings& settings, Log& log) {
  Hosts hosts;
  if (const auto names = endpoint_host_names(settings); !names.empty()) {
    StartupResolver resolver(names, log);
    if (!resolver.run()) return std::nullopt;
    hosts = resolver.hosts();
  }
  return resolve_endpoints(settings, hosts, own_addresses());
}

}  // namespace starling::runtime
