#pragma once

#include <string>
#include <utility>
#include <vector>

#include "client/loop.hpp"
#include "os/look_ups.hpp"

namespace starling::client {

/// Resolves host names for the connections of one loop.
class Resolver {
 public:
  class Receiver {
   public:
    virtual ~Receiver() = default;
    /// Runs on the loop's thread.
    virtual void on_resolved(const os::Answer& answer) = 0;
  };

  explicit Resolver(Loop& loop);

  /// Starts a lookup. Unless cancelled, the receiver gets one answer in a later turn of the loop.
  void resolve(Receiver& receiver, const std::string& host);
  void cancel(Receiver& receiver);

 private:
  using Query = std::pair<std::string, Receiver*>;

  void deliver();

  std::vector<Query> waiting_;
  std::vector<Query> answered_;  ///< waiting for deliver()
  Waker waker_;
  os::LookUps lookups_;
};

}  // namespace starling::client
