#pragma once

#include <memory>

#include "runtime/auth/credentials.hpp"
#include "runtime/log/log.hpp"
#include "runtime/log/log_limit.hpp"
#include "runtime/loop/event_sink.hpp"
#include "runtime/metrics/peer_latencies.hpp"
#include "runtime/metrics/peer_traffic.hpp"
#include "runtime/net/listener.hpp"
#include "runtime/net/stream.hpp"
#include "transport/connections.hpp"

namespace starling::runtime {

/// The peer port: sockets, what was sent over them, and how soon it is answered. Which connection stays, and when one
/// is dialled or given up, is decided in transport/connections.hpp.
class PeerLinks final : private transport::Driver {
 public:
  PeerLinks(Loop& loop, StreamQueue& queue, EventSink& sink, Log& log, const wire::Hello& ours,
            const Credentials& credentials);

  Result<> listen(const Address& at);
  void introduce(NodeId node, const Address& address) { links_.introduce(node, address); }
  void forget(NodeId node) {
    links_.forget(node);
    answer_times_.forget(node);
  }
  /// Hellos name this cluster from now on; links to nodes of others are closed.
  void join(ClusterId cluster) { links_.join(cluster); }
  void move_to(const Address& ours) { links_.move_to(ours); }
  void send(NodeId to, const wire::Message& message) {
    answer_times_.on_sent(to, message, loop_.lately());
    count(message, links_.send(to, message));
  }
  void send(const Address& to, const wire::Message& message) { count(message, links_.send(to, message)); }
  /// Time-outs and dials that are due. To be called a few times per second.
  void tick();

  std::size_t links_up() const { return links_.up(); }
  /// Returns the number of connections to other nodes without TLS.
  std::size_t plain_connections() const { return links_.plain(); }
  std::uint64_t refused() const { return links_.refused(); }
  std::vector<port::Problem> problems() const { return links_.problems(); }
  const PeerTraffic& traffic() const { return traffic_; }
  transport::Overhead overhead() const { return links_.overhead(); }
  const PeerLatencies& answer_times() const { return answer_times_; }

 private:
  Instant now() const override { return loop_.now(); }
  std::unique_ptr<transport::Socket> dial(const Address& to) override;
  void deliver(NodeId from, wire::Message&& message) override;
  void tell(port::Event&& event) override { sink_.handle(std::move(event)); }
  void notice(const port::Notice& notice) override;
  void log(port::Severity severity, std::string_view sentence) override;

  void take_in(uv_stream_t* listener);
  void count(const wire::Message& message, std::size_t bytes) {
    if (bytes > 0) traffic_.count(message, bytes);
  }

  Loop& loop_;
  StreamQueue& queue_;
  EventSink& sink_;
  Log& log_;
  const Credentials& credentials_;
  LogLimit warnings_;  ///< anybody who reaches the port can cause them
  std::unique_ptr<Listener> listener_;
  PeerTraffic traffic_;
  PeerLatencies answer_times_;
  transport::Connections links_;
};

}  // namespace starling::runtime
