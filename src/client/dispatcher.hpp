#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/random.hpp"
#include "client/call.hpp"
#include "client/call_pool.hpp"
#include "client/endpoint.hpp"
#include "client/loop.hpp"
#include "client/router.hpp"
#include "starling/client.hpp"

namespace starling::client {

/// Carries calls to nodes, on one loop: matches answers, tries again what is
/// worth it, and ends every call by its deadline. It keeps the view of the ring fresh with calls
/// of its own.
class Dispatcher final : private Endpoint::Listener {
 public:
  Dispatcher(Loop& loop, const api::ClientOptions& options, Credentials credentials, std::vector<HostPort> configured,
             Random random);

  /// For any thread.
  std::unique_ptr<Call> new_call() { return call_pool_.take(); }
  void start(std::unique_ptr<Call> call);
  /// Ends every call; a write that was sent ends in doubt.
  void stop();
  /// Deadlines, reconnections, the ring's refresh. To be called at least every tick_period().
  void tick();
  std::chrono::milliseconds tick_period() const;
  /// Nodes have come or gone, calls were repeated, or the ring has changed, and not long ago: clients may ask different
  /// replicas for the same key. For any thread.
  bool was_disturbed() const;

 private:
  void on_usable(Endpoint& endpoint) override;
  void on_answer(Endpoint& endpoint, const Connection::Answer& answer) override;
  void on_unusable(Endpoint& endpoint, const std::string& why) override;

  std::uint32_t next_msgid();
  Call& enter(std::uint32_t msgid, std::unique_ptr<Call> call);
  std::unique_ptr<Call> take_out(std::uint32_t msgid);
  /// Sends it to a node, or leaves it waiting.
  void attempt(std::uint32_t msgid, Call& call);
  /// Returns whether the call may go to its node now. Otherwise the call waits, or has ended.
  bool admit(std::uint32_t msgid, Call& call, bool was_held);
  /// Gives the call's place in its node's window to those that wait.
  void leave_window(Call& call);
  /// Does it for each of the calls that are under way as it begins, if it still is in its turn: what one is told may
  /// end others, or the client.
  void for_calls(auto matches, auto act);
  /// Attempts the calls that have not been sent to any node yet.
  void attempt_unsent();

  void tick_call(std::uint32_t msgid, Call& call, Instant now);
  void on_attempt_failed(std::uint32_t msgid, Call& call, api::Error error);
  void finish(std::uint32_t msgid, api::Result<wire::Reader> result);
  /// Has the caller take the result. What a callback throws ends there: this thread has other calls to serve.
  void hand_over(Call& call, api::Result<wire::Reader> result);
  void tell_of_throw(const Call& call, const char* what);
  /// To the caller's listener, if there is one.
  void tell(api::Client::Event event, const Endpoint* where = nullptr);
  void finish_failed(std::uint32_t msgid, Call& call, api::Error error);

  void refresh_ring();
  void on_ring(api::RingInfo ring);
  void warn_of_unknown_zone();

  const api::ClientOptions& options_;
  Random random_;
  Router router_;
  using Calls = std::unordered_map<std::uint32_t, std::unique_ptr<Call>>;
  Calls calls_;                          ///< by msgid
  std::vector<Calls::node_type> spare_;  ///< entries of calls that have ended, for the next ones
  CallPool call_pool_;
  WriteSessions sessions_;
  RetryBudget retries_;
  std::size_t watches_{};  ///< among calls_
  std::uint32_t last_msgid_{};
  std::atomic<Instant> disturbed_{};
  bool zone_is_unknown_{};
  bool stopped_{};
  bool refreshing_{};
  Instant next_refresh_;
};

}  // namespace starling::client
