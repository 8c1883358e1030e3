#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>

#include "base/id_table.hpp"
#include "flow/control.hpp"
#include "flow/fair_queue.hpp"
#include "flow/transfer_pacer.hpp"

namespace starling::flow {

/// Admits clients' requests to a node, once and by their cost (docs/internals/overload.md).
///
/// For each kind of request there is a limit on the cost in progress. A request beyond it waits, and is refused only
/// when too little of its time is left. The limit follows the queues that Control sees at the CPU, disks and links: it
/// keeps the longest of them at about `delay_target`, as FAST TCP (Wei et al. 2006) does with a network path.
class Entry {
 public:
  static constexpr Duration delay_target = 100ms;

  explicit Entry(Control& control) : control_(control) {}

  /// Returns whether the request may begin now. Otherwise takes it: take_next() returns it later, or it is refused.
  bool admit(port::ClientAsked& asked, Duration default_timeout, Instant now, port::Outbox& out);
  /// Frees the share of a request. Call it with every answer.
  void on_answered(const port::AnswerClient& answer, Instant now);
  /// Returns a waiting request that may now begin, with the time that it has left.
  std::optional<port::ClientAsked> take_next(Instant now, port::Outbox& out);
  /// Call it with each of Control's timers.
  void on_tick(Instant now, port::Outbox& out);
  /// Call it about once a second.
  void poll();

  TransferPacer& transfers() { return transfers_; }
  bool has_waiting() const { return has_backlog() || !transfers_.empty(); }
  /// Returns whether requests wait for the node's resources, and not only for the pace of transfers.
  bool has_backlog() const { return waiting_ > 0; }
  /// Returns how many more reads or writes the node can begin soon. If that is negative, so many more wait.
  std::int64_t free_requests() const;
  /// Returns the resource that has lately limited the requests, if any has.
  std::optional<Control::Overload> shortage(Instant now) const;

 private:
  static constexpr std::uint64_t limit_initial = 64 * access_cost;

  /// The state of one kind of request.
  struct Lane {
    FairQueue queue;
    std::uint64_t limit = limit_initial;
    std::uint64_t load{};       ///< the charges of the requests in progress
    std::uint64_t full_cost{};  ///< their costs, of which a large one is only partly charged
    std::int64_t requests{};
    std::uint64_t mean_charge = 3 * access_cost;
    std::uint64_t peak_load{};  ///< since the last poll, as is the next
    bool had_waiting{};
    Duration mean_latency{};
    Duration worst_latency{};  ///< a decaying maximum
    Instant held_since;        ///< since then, requests have waited although no resource has a queue
    Instant progressed_at;     ///< when the last request ended, or the lane was idle
  };
  /// A request in progress.
  struct Admitted {
    RequestKind kind{};
    bool returns_values{};
    std::uint32_t chunks{};  ///< in progress when it began; 0 unless it is one of a transfer
    FairQueue::Tenant* tenant{};
    std::uint64_t cost{};
    std::uint64_t charge{};
    std::uint64_t load{};  ///< of its lane when it began, with its own charge
    Instant began;
    Duration timeout{};
  };

  Lane& lane_of(RequestKind kind) { return lanes_[static_cast<std::size_t>(kind)]; }
  void begin(port::ClientToken token, const Demand& demand, FairQueue::Tenant& tenant, Instant now, port::Outbox& out);
  void enqueue(FairQueue::Request&& request);
  void queue_paused(Instant now);
  bool has_crowd() const;
  void start_measuring(Instant now, port::Outbox& out);
  /// Returns the longest queue that this kind of request has to pass.
  Control::Queue queue_of(RequestKind kind, Instant now) const;
  Duration latency_tolerated(const Admitted& request) const;
  void adapt_limit(const Admitted& ended, bool has_succeeded, Instant now);
  void grow_if_nothing_is_short(Lane& lane, Duration delay, Instant now) const;
  static void grow_while_stalled(Lane& lane, Instant now);
  void grow_while_gates_are_open(Lane& lane, Duration delay) const;
  std::uint64_t limit_max_of(RequestKind kind) const;
  std::uint64_t increment_of(const Lane& lane) const;
  /// Returns how much of its timeout a request must have left when it begins.
  Duration time_needed(const Lane& lane, const Demand& demand) const;
  void refuse(std::span<const FairQueue::Request> requests, Instant now, port::Outbox& out);

  Control& control_;
  TransferPacer transfers_;
  std::array<Lane, static_cast<std::size_t>(RequestKind::kinds)> lanes_;
  IdTable<port::ClientToken, Admitted> admitted_;
  std::multimap<Instant, FairQueue::Request> paused_;  ///< by the end of their port::Priority::pause_ms
  std::size_t waiting_{};                              ///< there, and in the lanes
  bool is_measuring_{};     ///< only while some lane is busy, so that a light load needs no timer
  Control::Queues queues_;  ///< decaying maxima
  Instant hedges_delayed_until_;
  std::optional<Control::Overload> shortage_;
};

}  // namespace starling::flow
