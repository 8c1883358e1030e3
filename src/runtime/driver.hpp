#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <vector>

#include "gateway/http/routing/router.hpp"
#include "gateway/redis/server.hpp"
#include "gateway/state/gateway.hpp"
#include "node/node.hpp"
#include "runtime/auth/node_security.hpp"
#include "runtime/auth/user_access.hpp"
#include "runtime/disk/disk_thread.hpp"
#include "runtime/housekeeping.hpp"
#include "runtime/loop/timers.hpp"
#include "runtime/loop/wall_time.hpp"
#include "runtime/metrics/usage_monitor.hpp"
#include "runtime/net/clients.hpp"
#include "runtime/net/datagrams.hpp"
#include "runtime/net/peer_links.hpp"
#include "runtime/process/allocator.hpp"
#include "runtime/process/process.hpp"
#include "runtime/process/processor_use.hpp"
#include "runtime/sites/site_calls.hpp"

namespace starling::runtime {

/// Drives a Node in the real world. What happens during a turn of the loop is queued as events; at
/// its end the node is stepped through all of them, reads are made, commands are handed to the disk
/// thread, and last every connection that has something to say is written once.
///
/// Nothing here calls back into the node while it steps, and no connection is destroyed while one
/// of its own calls is under way.
class Driver final : public EventSink {
 public:
  /// `data_dir`: whose disk is measured.
  Driver(Loop& loop, Log& log, node::Node& node, ShardLane& lane, NodeSecurity& security, const wire::Hello& hello,
         Random random, std::filesystem::path data_dir, std::optional<std::uint32_t> nodes_per_machine);

  Result<> listen(const Address& peers, const Address& clients);
  Result<> listen_http(const Address& at, const gateway::http::Settings& settings);
  Result<> listen_redis(const Address& at, gateway::redis::Settings settings);
  /// Return the callbacks for listeners of the caller's.
  Listener::OnReady acceptor(const gateway::http::Settings& settings) { return clients_.acceptor(greeter(settings)); }
  Listener::OnReady acceptor(gateway::redis::Settings settings) { return clients_.acceptor(greeter(settings)); }
  /// Makes the status of every member show this about the node.
  void set_warning(std::string warning) { warning_ = std::move(warning); }
  /// Opens or closes the text port, as the security settings now demand.
  Result<> update_text_port(const Address& at);
  void start();
  /// Called once, when the node can serve.
  void on_ready(std::function<void()> ready) { ready_ = std::move(ready); }
  /// Whether the node is in a cluster, or waits to be founded or taken in.
  bool in_cluster() const { return bool(cluster_); }
  ClusterId cluster() const { return cluster_; }
  /// The operator has changed the configuration.
  void take_over(node::Config config) { node_.step(node::ConfigChanged{std::move(config)}, loop_.now(), outbox_); }
  void set_limits(const Settings& settings);
  void move_to(const node::AddressChanged& addresses);
  /// Asks the node to say goodbye; run() of the loop returns when it has.
  void stop();

  void handle(port::Event&& event) override { events_.push_back(std::move(event)); }
  void on_message(NodeId from, wire::Message&& message) override;
  void on_stored(port::Ticket ticket, Result<storage::Answer>&& answer) override;
  void on_asked(port::ClientToken token, port::ClientRequest&& request, WallTime wall, port::Priority priority) override;
  /// Why the loop was stopped.
  const std::optional<port::Halt>& halted() const { return halted_; }

 private:
  Clients::Greet greeter(const gateway::http::Settings& settings);
  Clients::Greet greeter(gateway::redis::Settings settings);
  void end_turn();
  void step_all();
  void tick();
  void wind_down();
  void update_usage(Instant now);

  void carry_out(port::SendMessage& effect);
  void carry_out(port::SendToAddress& effect) { links_.send(effect.to, effect.message); }
  void carry_out(port::SendDatagram& effect) { datagrams_.send(effect.to, effect.bytes); }
  void carry_out(port::Introduce& effect) { links_.introduce(effect.node, effect.address); }
  void carry_out(port::ForgetPeer& effect) { links_.forget(effect.node); }
  void carry_out(port::ArmTimer& effect) { timers_.arm(effect.ticket, effect.at); }
  void carry_out(port::Store& effect) { disk_.submit(effect.ticket, std::move(effect.command)); }
  void carry_out(port::AnswerClient& effect);
  void carry_out(port::JoinedCluster& effect);
  void carry_out(port::SweepChunks& effect) { housekeeping_.request(effect); }
  void carry_out(port::BecameReady&);
  void carry_out(port::Halt& effect);
  void carry_out(port::Notice& effect) { log_.notice(effect); }
  void carry_out(port::SiteCall& effect);
  void add_counters(port::StatsReply& reply) const;
  std::vector<port::Metric> metrics() const;

  Loop& loop_;
  Log& log_;
  node::Node& node_;
  NodeSecurity& security_;
  std::vector<port::Event> events_;
  std::vector<port::Event> stepping_;
  port::Outbox outbox_;
  std::optional<port::Halt> halted_;
  std::function<void()> ready_;
  std::string warning_;
  ClusterId cluster_;
  bool stopping_ = false;
  std::optional<Instant> wind_down_by_;  ///< set while the stop waits for clients
  gateway::Gateway gateway_{
      .wall_time = wall_time,
      .now = [this] { return loop_.now(); },
      .random = system_random,
      .older_member = [this](const ring::PeerFeature& feature) { return node_.older_member(feature.since.protocol); },
      .levels = [this] { return std::pair(node_.config().read, node_.config().write); },
      .timeout = [this] { return node_.config().timeout; },
      .partitions = [this] { return node_.partitions(); },
      .overload_message = [this] { return node_.overload_message(loop_.lately()); }};
  UserAccess users_{loop_, log_, node_, gateway_};
  gateway::redis::Server redis_{gateway_};
  FreedMemory freed_memory_;
  UsageMonitor usage_;
  ProcessorUse processors_;
  Histogram lateness_{bounds_of_times()};  ///< of ticks
  Instant next_tick_;

  StreamQueue streams_;
  Timers timers_;
  Datagrams datagrams_;
  PeerLinks links_;
  Clients clients_;
  std::optional<SiteCalls> sites_;  ///< from the first call on
  Housekeeping housekeeping_;
  Handle<uv_timer_t> ticking_;
  Handle<uv_timer_t> patience_;
  DiskThread disk_;
};

}  // namespace starling::runtime
