#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/slot_table.hpp"
#include "runtime/event_sink.hpp"
#include "runtime/log.hpp"
#include "runtime/metrics/request_metrics.hpp"
#include "runtime/net/client_connection.hpp"
#include "runtime/net/listener.hpp"

namespace starling::runtime {

struct ClientLimits {
  std::size_t connections_max = 10'000;  ///< beyond, a client is told so and closed
  /// Requests of all clients that the node has not answered yet.
  std::size_t in_flight_max = 100'000;
  /// Answers that all clients together have not read. Beyond, who has the most is cut off.
  std::size_t unread_bytes_max = 512 * 1024 * 1024;
};

/// The ports for clients, one for each protocol. Takes connections, names each request with a token of its own, and
/// brings the answer back to the connection that asked, if that is still there. Peers and the disk need descriptors
/// too, so clients have a part of them (runtime/net/descriptors.hpp), and one that comes beyond holds none.
class Clients final : public ClientConnectionOwner {
 public:
  Clients(Loop& loop, StreamQueue& queue, EventSink& sink, Log& log, std::uint64_t random, ClientLimits limits = {});
  ~Clients() override;

  /// Begins the conversation of one connection.
  using Greet = std::function<std::unique_ptr<gateway::Conversation>()>;
  /// `purpose`: for the words where that cannot be done.
  Result<> listen(const Address& at, std::string_view purpose, Greet greet);
  void answer(port::ClientToken token, port::ClientReply&& reply);
  /// Cuts off the clients that are overdue. To be called a few times per second.
  void tick();
  void stop_listening() { listeners_.clear(); }

  std::size_t connections() const { return connections_.size(); }
  std::size_t in_flight() const { return asked_.size(); }
  std::uint64_t cut_off() const { return cut_off_count_; }
  /// Connections that ended with a last word of ours: turned away, or no clients of ours, as health checks in HTTP.
  std::uint64_t dismissed() const { return dismissed_count_; }
  const RequestMetrics& requests() const { return requests_; }
  /// While clients are turned away.
  std::optional<port::Problem> shortage() const;

 private:
  struct Asked {
    std::uint64_t connection{};
    std::uint64_t id{};  ///< the session's
    RequestMetrics::Kind kind{};
    Instant since;
  };

  void on_asked(ClientConnection& connection, std::uint64_t id, port::ClientRequest&& request) override;
  void on_gone(ClientConnection& connection, std::string_view why) override;
  void take_in(uv_stream_t* listener, const Greet& greet);
  void turn_away(ClientConnection& connection);
  void cut_off(ClientConnection& connection, std::string_view why);
  void bury();

  Loop& loop_;
  StreamQueue& queue_;
  EventSink& sink_;
  Log& log_;
  ClientLimits limits_;
  std::vector<std::unique_ptr<Listener>> listeners_;
  SlotTable<std::unique_ptr<ClientConnection>> connections_;
  SlotTable<Asked> asked_;
  std::vector<std::uint64_t> gone_;  ///< to be destroyed when none of their calls is under way
  RequestMetrics requests_;
  std::uint64_t cut_off_count_ = 0;
  std::uint64_t dismissed_count_ = 0;
  std::optional<Instant> turned_away_at_;  ///< the last one
};

}  // namespace starling::runtime
