#pragma once

#include <optional>
#include <string>
#include <vector>

#include "gateway/http/routing/router.hpp"
#include "runtime/config/advertised.hpp"
#include "runtime/driver.hpp"
#include "runtime/machine/board.hpp"
#include "runtime/machine/layout.hpp"

namespace starling::runtime {

/// What the launcher tells one of its nodes.
struct Launch {
  const Layout& layout;
  Board& board;
  std::uint32_t number;
  std::uint16_t shared_http_port;  ///< 0: the nodes serve no HTTP

  /// Returns the peer addresses of the machine's other nodes.
  std::vector<Address> siblings(const Address& own_peer) const;
};

/// A node's part among the several of its machine. It publishes the node's state, and listens at the shared addresses
/// while no other node would serve their clients better.
class Sibling {
 public:
  Sibling(const Launch& launch, Loop& loop, Log& log, const node::Node& node, Driver& driver,
          const Endpoints& endpoints, gateway::http::Settings http, gateway::redis::Settings redis);
  /// Publishes how the node has ended.
  ~Sibling();

  void on_ready();
  /// Stops the node, which remains a member.
  void stop();
  /// Returns the error if it has stopped the node because a shared address could not be used.
  const Result<>& outcome() const { return outcome_; }

 private:
  void update();
  NodeState find_state() const;
  Result<> accept_shared(bool http, bool redis);
  std::optional<gateway::http::Response> check_shared(std::string_view path) const;

  const Launch& launch_;
  Board::Entry& entry_;
  Loop& loop_;
  const node::Node& node_;
  Driver& driver_;
  Address own_http_, shared_http_, shared_redis_;
  gateway::http::Settings http_;
  gateway::redis::Settings redis_;
  Instant began_;
  bool has_served_{};
  bool holds_redis_{true};
  Result<> outcome_;
  Handle<uv_timer_t> timer_;
};

}  // namespace starling::runtime
