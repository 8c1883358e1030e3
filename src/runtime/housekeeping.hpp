#pragma once

#include "base/random.hpp"
#include "gateway/channel.hpp"
#include "port/outbox.hpp"
#include "runtime/log/log.hpp"
#include "runtime/loop/event_sink.hpp"

namespace starling::runtime {

/// Starts the chunk sweep, on about one node of the cluster per hour. In between it counts unreferenced chunks, or
/// sweeps urgently while the disk is short.
class Housekeeping final : private gateway::Receiver {
 public:
  Housekeeping(gateway::Gateway& gateway, EventSink& sink, Log& log, Random random, Instant now);

  void tick(Instant now);
  void set_usage(const wire::Usage& usage);
  /// Runs a sweep for the node at the next tick at which none is running.
  void request(port::SweepChunks sweep) { requested_ = sweep; }
  /// Takes the reply to one of its own requests.
  void answer(port::ClientToken token, port::ClientReply reply);

 private:
  static constexpr Duration period = 1h;

  void on_result(const gateway::Call& call, gateway::Outcome&& outcome) override;
  void poll();
  void sweep(gateway::op::Sweep::Mode mode);
  bool is_extra_sweep_due(Instant now) const;

  const gateway::Gateway& gateway_;
  gateway::Channel channel_;
  EventSink& sink_;
  Log& log_;
  Random random_;
  Instant next_;
  std::optional<port::SweepChunks> requested_;
  std::optional<port::Ticket> answers_;  ///< the running sweep is the one that was requested
  std::optional<port::ChunksSwept> swept_;
  std::int64_t requests_{};  ///< of the last sweep
  Instant began_;            ///< the last sweep or count
  Instant ended_;
  bool deleted_{};  ///< it has freed something
  bool is_short_{};
  bool changed_{true};  ///< the data, since it began
  std::uint64_t data_bytes_{};
  std::uint64_t keys_{};
};

}  // namespace starling::runtime
