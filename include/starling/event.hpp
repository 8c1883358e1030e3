#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>

#include "starling/bindings.hpp"

namespace starling::api::of_client {

/// An event for ClientOptions::on_event. Its strings are valid until the listener returns.
struct Event {
  enum class Kind {
    connected,       ///< to `node`
    disconnected,    ///< from `node`, or it could not be reached; `what` says why
    repeated,        ///< a call failed at `node` after `took` and is retried; `what` is the reason
    ring_changed,    ///< `what` names the new epoch
    ended,           ///< a call ended, after `attempts` and `took`; `what` is its error, empty on success
    callback_threw,  ///< `what` is the exception's message
    unknown_zone,    ///< no member is in ClientOptions::zone; `what` is a warning that lists the zones
  };
  Kind kind{};
  std::string_view node{};    ///< host:port
  std::string_view method{};  ///< of the call, as the protocol names it
  std::string_view what{};
  std::uint32_t attempts{};
  std::chrono::microseconds took{};
  bool in_doubt{};  ///< of `repeated`: the failed attempt may have been applied

  using Bindings = BoundMembers<&Event::kind, &Event::node, &Event::method, &Event::what, &Event::attempts,
                                &Event::took, &Event::in_doubt>;
};

}  // namespace starling::api::of_client
