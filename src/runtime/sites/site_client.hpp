#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/endpoint.hpp"
#include "port/outbox.hpp"
#include "runtime/loop/event_sink.hpp"

namespace starling::runtime {

/// This node's connections to one other site.
///
/// Any node there answers any call, so all calls share one connection, whose TCP window stays open. It leads to an
/// address that the operator has given, which may be a proxy or a load balancer. The members' own addresses may be
/// unreachable from here, or even belong to other machines, and are tried only while no given address works.
///
/// A call is sent once, and has no deadline while bytes move.
class SiteClient final : private client::Endpoint::Listener {
 public:
  struct Site {
    std::vector<HostPort> given;  ///< both lists in the order of preference
    std::vector<HostPort> members;
    client::Credentials credentials;
    std::string cluster;  ///< its id; empty: any
    bool has_login{};
  };

  SiteClient(client::Loop& loop, EventSink& sink, Site site, Duration timeout);

  void start(port::SiteCall call);
  void tick();
  /// Returns whether there has been no call for some time.
  bool is_unused() const;

 private:
  struct Path {
    std::unique_ptr<client::Endpoint> endpoint;
    Instant avoided_until{};
  };
  struct Call {
    port::Ticket ticket;
    Bytes payload;  ///< until it is sent
    Duration wait;
    Instant began;
    std::size_t answer_bytes_max{};
    client::Endpoint* asked{};
  };
  using Calls = std::map<std::uint32_t, Call>;  ///< by msgid

  void on_usable(client::Endpoint& endpoint) override;
  void on_answer(client::Endpoint& endpoint, const client::Connection::Answer& answer) override;
  void on_unusable(client::Endpoint& endpoint, const std::string& why) override;

  std::unique_ptr<client::Endpoint> new_endpoint(const HostPort& address, bool given);
  bool is_of_other_cluster(const client::Endpoint& endpoint) const;
  /// Returns the connection for new calls, or null.
  client::Endpoint* choose() const;
  /// Prefers other addresses for a while. Also replaces the connection, because a load balancer may then choose
  /// another node. The calls under way finish on the old one.
  void avoid(const client::Endpoint* endpoint);
  void tick_connections(Instant now);
  void send_waiting_calls();
  /// Lets the connection read no answer that is too long for all of its calls.
  void limit_answers(client::Endpoint& endpoint) const;
  /// Fails if the call has waited in vain, for a connection or for its answer.
  Result<> check_progress(const Call& call, Instant now) const;
  /// Returns why no node can be asked, with the cause at each given address, and a remedy.
  Error unreachable_error() const;
  /// Returns the next call.
  Calls::iterator finish(Calls::iterator call, Result<Bytes> payload);

  client::Loop& loop_;
  EventSink& sink_;
  Site site_;
  Duration timeout_;
  std::vector<Path> paths_;                                  ///< the given addresses come first
  std::vector<std::unique_ptr<client::Endpoint>> draining_;  ///< replaced by avoid()
  Calls calls_;
  std::uint32_t last_msgid_{};
  Instant last_finished_;
  Instant next_avoidance_;
};

}  // namespace starling::runtime
