#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace starling::os {

/// The result of resolving a host name.
struct Answer {
  std::string host;
  std::vector<std::string> numeric;  ///< "10.0.0.1", "::1", "fe80::1%eth0", in the system's order
  std::string why;                   ///< the error, if there are no addresses
};

/// Resolves host names asynchronously. getaddrinfo(3) can block uninterruptibly for seconds, so each lookup runs on a
/// detached thread that delays neither destruction nor process exit.
class LookUps {
 public:
  /// Calls `answered`, on any thread, when take() has results, but never once destruction has begun.
  explicit LookUps(std::function<void()> answered);
  ~LookUps();
  LookUps(const LookUps&) = delete;
  LookUps& operator=(const LookUps&) = delete;

  /// Starts a lookup, unless one is pending for this host.
  void ask(const std::string& host);
  std::vector<Answer> take();

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;
};

}  // namespace starling::os
