#pragma once

#include <memory>

#include "base/host_port.hpp"
#include "client/call.hpp"
#include "client/credentials.hpp"
#include "starling/client.hpp"

namespace starling::client {

/// Signals are the application's, but for those that tell of a fault in this very thread. What is sent to a node that
/// has gone fails, and is sent to another: its signal would end the program.
void leave_signals_to_others();

/// The client's one thread: a loop with a Dispatcher on it. Calls come in from any thread through
/// an inbox; several that arrive together wake it once.
class Background {
 public:
  /// Throws std::system_error where the process has no thread or no file descriptor left.
  Background(api::ClientOptions options, Credentials credentials, std::vector<HostPort> configured);
  /// Ends every call, then the thread. In a callback the thread ends by itself after that. A forked child leaves all to
  /// its parent, which has the thread.
  ~Background();
  Background(const Background&) = delete;
  Background& operator=(const Background&) = delete;

  const api::ClientOptions& options() const;
  std::unique_ptr<Call> new_call() const;
  void submit(std::unique_ptr<Call> call);
  bool on_own_thread() const;
  bool was_disturbed() const;  ///< see Dispatcher

 private:
  struct Running;
  Running* running_;
};

}  // namespace starling::client
