#pragma once

#include <map>
#include <memory>

#include "base/random.hpp"
#include "port/outbox.hpp"
#include "runtime/loop/event_sink.hpp"
#include "runtime/loop/loop.hpp"

namespace starling::client {
class Loop;
}

namespace starling::runtime {

class SiteClient;

/// Carries out the core's calls to other sites, on the node's own loop. The sink gets one SiteAnswer for each.
class SiteCalls {
 public:
  /// A node that owes an answer is given up after `timeout` without a sign of life.
  SiteCalls(Loop& loop, EventSink& sink, Random random, Duration timeout = 6s);
  ~SiteCalls();

  void start(port::SiteCall call);
  /// Writes the requests of this turn of the loop.
  void flush();
  /// Opens, watches and closes connections. Call it a few times a second.
  void tick();

 private:
  EventSink& sink_;
  Random random_;
  Duration timeout_;
  std::unique_ptr<client::Loop> loop_;
  std::map<port::SiteEndpoint, std::unique_ptr<SiteClient>> clients_;
};

}  // namespace starling::runtime
