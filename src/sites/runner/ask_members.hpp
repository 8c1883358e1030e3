#pragma once

#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "sites/runner/runner.hpp"

namespace starling::sites {

/// Sends the request to every member, and returns the replies of those that answer.
template <class Request>
void ask_members(Runner& runner, const Request& request,
                 std::function<void(const std::map<NodeId, typename Request::Reply>&)> then) {
  struct Gathered {
    std::size_t open{};
    std::map<NodeId, typename Request::Reply> replies;
  };
  const auto gathered = std::make_shared<Gathered>();
  for (const ring::Member& member : runner.ring().members()) {
    ++gathered->open;
    runner.ask(member.id, request, [gathered, then, node = member.id](Result<typename Request::Reply> reply) {
      if (reply) gathered->replies.emplace(node, *std::move(reply));
      if (--gathered->open == 0) then(gathered->replies);
    });
  }
}

}  // namespace starling::sites
