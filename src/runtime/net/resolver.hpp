#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/address.hpp"
#include "base/host_port.hpp"
#include "runtime/log/log.hpp"
#include "runtime/loop/event_sink.hpp"
#include "runtime/net/host_names.hpp"

namespace starling::runtime {

/// The seeds that need no look-up.
std::vector<Address> numeric_seeds(const std::vector<std::string>& seeds);

/// Turns the configured seeds into addresses, again and again where they are names: behind a name
/// there may be another machine tomorrow.
class Resolver {
 public:
  /// Returns whether a reachable member has this peer address. Other seeds may have moved, and are resolved more often.
  using Reaches = std::function<bool(const Address&)>;

  Resolver(Loop& loop, EventSink& sink, Log& log, const std::vector<std::string>& seeds, Reaches reaches = {});

  /// Others from here on, of which the node is told at once as far as they are known.
  void change_to(const std::vector<std::string>& seeds);

  /// Looks the names up. SeedsResolved comes whenever one of them is found at other addresses than before, with all
  /// seeds: a name server that is silent delays its own names only.
  void start();

 private:
  struct Named {
    HostPort at;
    std::vector<Address> addresses;  ///< when it was found last
    bool missed = false;             ///< the last look-up found nothing
  };

  void take(const std::vector<std::string>& seeds);
  std::vector<Address> known() const;
  void look_up();
  void on_answer(const os::Answer& answer);
  void update(Named& seed, const os::Answer& answer);

  EventSink& sink_;
  Log& log_;
  Reaches reaches_;
  std::vector<std::string> seeds_;
  std::vector<Address> numeric_;
  std::vector<Named> named_;
  std::uint64_t rounds_ = 0;
  HostNames names_;
  Handle<uv_timer_t> again_;
};

}  // namespace starling::runtime
