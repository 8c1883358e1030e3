#pragma once

#include <functional>
#include <optional>

#include "gateway/operation/methods.hpp"
#include "sim/world/host.hpp"

namespace starling::sim {

struct Results {
  gateway::Outcome outcome;
  std::multimap<std::size_t, gateway::Outcome> parts{};  ///< by index, then in order of arrival
};

/// Sees each reply that the gateway gets from its node during an operation.
using ReplyObserver = std::function<void(const port::ClientReply&)>;

/// Submits an operation at the entry point of a host's gateway, on a connection of its own. `body` is the value of a
/// streamed operation. Calls `done` later, with nothing if the process is down or dies first.
void call(Host& host, gateway::Operation operation, std::function<void(std::optional<Results>)> done, Bytes body = {},
          ReplyObserver observer = {});

/// Submits an administrative request at the same entry point, as the holder of the cluster key or of `token`.
void administer(
    Host& host, std::string_view method, port::ClientRequest request,
    std::function<void(std::optional<Results>)> done = [](const auto&) {}, std::optional<TokenHash> token = {});

/// Returns whether a host, which must be up, would now run an operation for the holder of a token. Runs nothing.
bool admits(Host& host, const TokenHash& token, gateway::Operation operation);

}  // namespace starling::sim
