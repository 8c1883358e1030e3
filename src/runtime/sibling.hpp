#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "gateway/http/routing/router.hpp"
#include "runtime/config/advertised.hpp"
#include "runtime/driver.hpp"
#include "runtime/machine/board.hpp"
#include "runtime/machine/layout.hpp"
#include "runtime/net/shared_port.hpp"

namespace starling::runtime {

/// What the launcher tells one of its nodes.
struct Launch {
  const Layout& layout;
  Board& board;
  std::uint32_t number;
  SharedPort& http;
  SharedPort& redis;

  /// Returns the peer addresses of the machine's other nodes.
  std::vector<Address> siblings(const Address& own_peer) const;
};

/// A node's part among the several of its machine. It publishes the node's state, accepts connections at the shared
/// addresses, and pools the memory for its index.
class Sibling {
 public:
  Sibling(const Launch& launch, Loop& loop, Log& log, const node::Node& node, Driver& driver, ShardLane& lane,
          const Address& own_http, gateway::http::Settings http, gateway::redis::Settings redis);
  /// Publishes how the node has ended.
  ~Sibling();

  void on_ready();
  /// Stops the node, which remains a member.
  void stop();

 private:
  /// This node's listeners at a shared port: on its own socket, and on the sockets of nodes that cannot serve.
  struct ListenerGroup {
    SharedPort& port;
    Listener::OnReady accept{};
    std::map<std::uint32_t, std::unique_ptr<Listener>> listeners{};  ///< by the number of the socket's node
    bool has_failed{};
  };

  void update();
  void pool_index();
  NodeState find_state() const;
  void update_listeners(ListenerGroup& group, Board::Clock::time_point now);
  std::optional<gateway::http::Response> check_shared(std::string_view path) const;

  const Launch& launch_;
  Board::Entry& entry_;
  Loop& loop_;
  Log& log_;
  const node::Node& node_;
  Driver& driver_;
  ShardLane& lane_;
  std::uint64_t index_part_;  ///< the index's capacity by an equal part of the memory
  Address own_http_;
  ListenerGroup http_{launch_.http}, redis_{launch_.redis};
  Instant began_;
  bool has_served_{};
  bool holds_redis_{true};
  Handle<uv_timer_t> timer_;
};

}  // namespace starling::runtime
