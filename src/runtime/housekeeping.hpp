#pragma once

#include "base/random.hpp"
#include "gateway/channel.hpp"
#include "port/event.hpp"
#include "runtime/event_sink.hpp"
#include "runtime/log.hpp"

namespace starling::runtime {

/// Starts the chunk sweep, on about one node of the cluster per hour.
class Housekeeping final : private gateway::Receiver {
 public:
  Housekeeping(gateway::Gateway& gateway, EventSink& sink, Log& log, Random random, Instant now);

  void tick(Instant now);
  /// Takes the reply to one of its own requests.
  void answer(port::ClientToken token, port::ClientReply reply);

 private:
  static constexpr Duration period = 1h;

  void on_result(const gateway::Call& call, gateway::Outcome&& outcome) override;
  void poll();

  gateway::Channel channel_;
  EventSink& sink_;
  Log& log_;
  Random random_;
  Instant next_;
};

}  // namespace starling::runtime
