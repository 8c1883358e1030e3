#pragma once

#include <chrono>
#include <future>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "kvcli/session/session.hpp"

namespace starling::cli {

/// Calls `ask` for all other live members at once, each with a client that asks that member first. Returns the
/// successful results: a member may be unreachable from this machine.
template <class Ask>
auto ask_each_member(const Session& session, const std::string& cluster, const std::vector<api::Member>& members,
                     std::chrono::milliseconds timeout, const Ask& ask) {
  using Answer = std::invoke_result_t<Ask, api::Client&>;
  std::vector<std::future<Answer>> pending;
  for (const api::Member& member : members) {
    if (!member.in_ring || member.self || member.state != "alive" || member.client_address.empty()) continue;
    api::ClientOptions options = session.client_options({member.client_address});
    options.timeout = options.attempt_timeout = timeout;
    options.cluster = cluster;
    pending.push_back(std::async(std::launch::async, [&ask, options = std::move(options)]() -> Answer {
      auto client = api::Client::open(options);
      if (!client) return client.error();
      return ask(*client);
    }));
  }
  std::vector<std::remove_cvref_t<decltype(*std::declval<Answer>())>> answers;
  for (auto& future : pending)
    if (Answer answer = future.get()) answers.push_back(*std::move(answer));
  return answers;
}

}  // namespace starling::cli
