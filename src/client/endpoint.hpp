#pragma once

#include <cstdint>
#include <string>

#include "base/host_port.hpp"
#include "base/time.hpp"
#include "client/connection.hpp"
#include "client/credentials.hpp"
#include "client/loop.hpp"
#include "client/request.hpp"
#include "client/throttle.hpp"

namespace starling::client {

using starling::HostPort;
using starling::parse_host_port;

/// One node as the client sees it: its connection, made again with growing pauses when it breaks,
/// and usable once the node has answered a hello (a stopped process accepts connections too).
class Endpoint final : private Connection::Listener {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    virtual void on_usable(Endpoint& endpoint) = 0;
    virtual void on_answer(Endpoint& endpoint, const Connection::Answer& answer) = 0;
    /// Requests under way there will not be answered. Told once for each attempt to connect.
    virtual void on_unusable(Endpoint& endpoint, const std::string& why) = 0;
  };

  /// `patience`: how long a node may owe answers without a sign of life.
  Endpoint(Loop& loop, Listener& listener, Credentials& credentials, HostPort address, bool configured,
           std::string client_name, Duration patience);

  const HostPort& address() const { return address_; }
  /// Returns the address as HOST:PORT.
  std::string name() const;
  /// One of those that the caller named, not learnt from the ring.
  bool configured() const { return configured_; }
  bool usable() const { return usable_; }
  /// Whether it could not be reached when last tried; and why not.
  bool failed() const { return !usable_ && !why_.empty(); }
  const std::string& why() const { return why_; }
  /// Whether that was a refusal of the login or of the node's certificate; and when it was.
  bool refused() const { return failure() == api::ErrorCode::unauthenticated; }
  /// Returns the code with which the node has refused the last connection, or else `connection_lost`.
  api::ErrorCode failure() const { return failed() ? failure_ : api::ErrorCode::connection_lost; }
  Instant failed_at() const { return failed_at_; }
  /// Whether it failed by not answering in time, so that it may only be slow.
  bool stalled() const;
  /// Shortens the pause before the next attempt to connect.
  void retry_soon();
  /// The node's id as its hello told it; empty before.
  const std::string& node_id() const { return node_id_; }
  /// The id of its cluster, likewise; empty too where it was in none.
  const std::string& cluster_id() const { return cluster_id_; }
  /// Returns whether the node is connected, and has said that it is in no cluster.
  bool is_in_no_cluster() const { return usable_ && is_in_no_cluster_; }
  Features features() const { return features_; }
  /// When a request or an answer last got on, as far as has been looked. A large one does so for long.
  Instant last_progress() const { return last_progress_; }
  /// A request has waited here in vain, and the node has shown no life since.
  bool is_doubted() const { return doubted_; }
  void doubt() { doubted_ = true; }
  NodeWindow& window() { return window_; }

  /// A dormant endpoint is a known address that no call has needed yet. It does not connect.
  bool dormant() const { return dormant_; }
  void set_dormant(bool dormant) { dormant_ = dormant; }
  /// Sets the time for connecting, the TLS handshake and the hello together.
  void set_connect_timeout(Duration timeout) { connect_timeout_ = timeout; }

  void limit_answers(std::size_t bytes) { connection_.limit_answers(bytes); }

  /// Connects if it is time to; asks a node that owes answers and is silent if it is there, and gives it up in the end.
  void tick(Instant now);
  void send(std::uint32_t msgid, const Request& request);
  /// Has a usable node tell its cluster again, unless it was asked a moment ago.
  void ask_for_cluster(Instant now);
  void give_up(const std::string& why) { on_broken(connection_, why); }
  /// Gives up a connection whose login the node no longer accepts. The next one may have a newer login, so this is not
  /// yet a failure.
  void log_in_again(const std::string& why);

 private:
  static constexpr std::uint32_t hello_msgid = 0;  ///< requests begin at 1

  void on_open(Connection& connection) override;
  void on_answer(Connection& connection, const Connection::Answer& answer) override;
  void on_broken(Connection& connection, const std::string& why) override {
    break_off(connection, why, api::ErrorCode::connection_lost);
  }
  void on_refused(Connection& connection, const std::string& why) override {
    break_off(connection, why, api::ErrorCode::unauthenticated);
  }
  void break_off(Connection& connection, const std::string& why, api::ErrorCode code);
  void on_hello_answer(const Connection::Answer& answer);
  void tell_of_look_up(Instant now);
  void connect();
  void greet();
  void watch(Instant now);

  Listener& listener_;
  Credentials& credentials_;
  HostPort address_;
  bool configured_;
  std::string client_name_;
  Duration patience_;
  Duration connect_timeout_ = 2s;
  Connection connection_;
  NodeWindow window_;
  security::Login login_;  ///< of this connection; empty without TLS
  bool dormant_{};
  bool trying_{};
  bool usable_{};
  api::ErrorCode failure_ = api::ErrorCode::connection_lost;
  std::string why_;
  Instant failed_at_;
  std::string node_id_, cluster_id_;
  bool is_in_no_cluster_{};
  Features features_{};
  std::optional<Instant> next_clock_;  ///< when a request needs a new reading; unset if the node takes none
  std::uint32_t failures_{};
  Instant next_try_;
  Instant began_;  ///< this try
  Instant give_up_at_;
  Instant next_cluster_question_;

  // Of a usable one.
  std::size_t owed_{};                 ///< answers
  std::uint64_t received_{}, sent_{};  ///< at the last look
  std::size_t to_go_{};
  Instant last_life_, last_progress_, last_look_;
  bool asked_for_life_{};
  bool doubted_{};
};

}  // namespace starling::client
