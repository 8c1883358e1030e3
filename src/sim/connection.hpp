#pragma once

#include <functional>
#include <optional>

#include "gateway/methods.hpp"
#include "sim/host.hpp"

namespace starling::sim {

struct Results {
  gateway::Outcome outcome;
  std::multimap<std::size_t, gateway::Outcome> parts{};  ///< by index, then in order of arrival
};

/// Submits an operation at the entry point of a host's gateway, on a connection of its own. `body` is the value of a
/// streamed operation. Calls `done` later, with nothing if the process is down or dies first.
void call(Host& host, gateway::Operation operation, std::function<void(std::optional<Results>)> done, Bytes body = {});

/// Submits an administrative request at the same entry point, as the holder of the cluster key.
void administer(
    Host& host, std::string_view method, port::ClientRequest request,
    std::function<void(std::optional<Results>)> done = [](const auto&) {});

}  // namespace starling::sim
