#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "base/slot_table.hpp"
#include "runtime/auth/credentials.hpp"
#include "runtime/log/log.hpp"
#include "runtime/log/log_limit.hpp"
#include "runtime/loop/event_sink.hpp"
#include "runtime/metrics/request_metrics.hpp"
#include "runtime/net/client_connection.hpp"
#include "runtime/net/listener.hpp"
#include "runtime/process/descriptors.hpp"

namespace starling::runtime {

struct ClientLimits {
  std::size_t connections_max = client_connections_max;  ///< beyond, a client is told so and closed
  /// Requests of all clients that the node has not answered yet. As many watches may wait besides.
  std::size_t in_flight_max = 100'000;
  /// Answers that all clients together have not read. Beyond, who has the most is cut off.
  std::size_t unread_bytes_max = 512 * 1024 * 1024;
  /// TLS sessions that have not logged in. Beyond, the oldest are closed.
  std::size_t anonymous_sessions_max = 2048;
};

/// The ports for clients, one for each protocol. Takes connections, names each request with a token of its own, and
/// brings the answer back to the connection that asked, if that is still there. Peers and the disk need descriptors
/// too, so clients have a part of them (runtime/process/descriptors.hpp), and one that comes beyond holds none.
class Clients final : public ClientConnectionOwner {
 public:
  Clients(Loop& loop, StreamQueue& queue, EventSink& sink, Log& log, const Credentials& credentials,
          std::uint64_t random, ClientLimits limits = {});
  ~Clients() override;

  /// Begins the conversation of one connection.
  using Greet = std::function<std::unique_ptr<gateway::Conversation>()>;
  /// `purpose`: for the words where that cannot be done.
  Result<> listen(const Address& at, std::string_view purpose, Greet greet, bool may_use_tls = true);
  /// Returns the callback for a listener of the caller's.
  Listener::OnReady acceptor(Greet greet, bool may_use_tls = true);
  bool listens(const Address& at) const { return listeners_.contains(at); }
  void stop_listening(const Address& at) { listeners_.erase(at); }
  /// Applies a change of the gateway's access to every connection.
  void recheck();
  /// Tells every connection that the node will stop. Returns whether it should wait for some.
  bool wind_down();
  /// Lets every connection add its last output before the process exits.
  void on_shutdown();
  void answer(port::ClientToken token, port::ClientReply&& reply);
  /// Cuts off the clients that are overdue. To be called a few times per second.
  void tick();
  void stop_listening() { listeners_.clear(); }

  std::size_t connections() const { return connections_.size(); }
  /// Returns the number of connections without TLS as of the last tick, except those of the text port.
  std::size_t plain_connections() const { return plain_count_; }
  /// Returns how many of them have closed in this minute and the one before.
  std::size_t plain_closed_lately() const { return plain_closed_ + plain_closed_before_; }
  std::uint64_t tls_failures() const { return tls_failures_; }
  /// Returns how many connections without a login were closed to make room.
  std::uint64_t evicted() const { return evicted_count_; }
  std::size_t in_flight() const { return asked_.size() - watches_; }
  std::size_t watches() const { return watches_; }
  std::uint64_t cut_off() const { return cut_off_count_; }
  /// Connections that ended with a last word of ours: turned away, or no clients of ours, as health checks in HTTP.
  std::uint64_t dismissed() const { return dismissed_count_; }
  const RequestMetrics& requests() const { return requests_; }
  RequestMetrics& requests() { return requests_; }
  /// While clients are turned away.
  std::optional<port::Problem> shortage() const;

 private:
  struct Asked {
    std::uint64_t connection{};
    std::uint64_t id{};  ///< the session's
    RequestMetrics::Kind kind{};
    Instant since;
  };

  void on_asked(ClientConnection& connection, gateway::Asked&& asked) override;
  void on_leaving(ClientConnection& connection) override;
  void on_gone(ClientConnection& connection, std::string_view why) override;
  std::optional<security::TlsContext> tls_context() const override { return credentials_.for_clients(); }
  void on_tls_refused(ClientConnection& connection, std::string_view why) override;
  void take_in(uv_stream_t* listener, const Greet& greet, bool may_use_tls);
  /// Returns the connection if it exists and has not logged in.
  ClientConnection* find_anonymous(std::uint64_t number);
  void make_room();
  void limit_anonymous_sessions();
  void evict(ClientConnection& connection);
  void turn_away(ClientConnection& connection);
  void cut_off(ClientConnection& connection, std::string_view why);
  void bury();

  Loop& loop_;
  StreamQueue& queue_;
  EventSink& sink_;
  Log& log_;
  const Credentials& credentials_;
  ClientLimits limits_;
  LogLimit refusals_;
  std::map<Address, std::unique_ptr<Listener>> listeners_;
  SlotTable<std::unique_ptr<ClientConnection>> connections_;
  SlotTable<Asked> asked_;
  /// The connections and tokens of the feed's requests among `asked_`.
  std::set<std::pair<std::uint64_t, std::uint64_t>> feed_reads_;
  std::vector<std::uint64_t> gone_;      ///< to be destroyed when none of their calls is under way
  std::deque<std::uint64_t> anonymous_;  ///< oldest first; some may be gone or have logged in since the last tick
  RequestMetrics requests_;
  std::size_t watches_ = 0;  ///< among `asked_`
  std::size_t plain_count_ = 0;
  std::size_t plain_closed_ = 0, plain_closed_before_ = 0;
  Instant minute_ends_;
  std::uint64_t tls_failures_ = 0;
  std::uint64_t evicted_count_ = 0;
  std::uint64_t cut_off_count_ = 0;
  std::uint64_t dismissed_count_ = 0;
  std::optional<Instant> turned_away_at_;  ///< the last one
};

}  // namespace starling::runtime
