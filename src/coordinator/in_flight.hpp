#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "base/random.hpp"
#include "base/slot_table.hpp"
#include "coordinator/buckets_request.hpp"
#include "coordinator/changes_request.hpp"
#include "coordinator/collections_request.hpp"
#include "coordinator/forwarded_write.hpp"
#include "coordinator/get_request.hpp"
#include "coordinator/informed_write.hpp"
#include "coordinator/join_request.hpp"
#include "coordinator/put_request.hpp"
#include "coordinator/query_request.hpp"
#include "coordinator/scan_request.hpp"
#include "coordinator/states_request.hpp"
#include "coordinator/step.hpp"
#include "coordinator/trace.hpp"
#include "coordinator/wake_queue.hpp"

namespace starling::coordinator {

using Request =
    std::variant<GetRequest, PutRequest, InformedWrite, ForwardedWrite, JoinRequest, ScanRequest, BucketsRequest,
                 QueryRequest, ChangesRequest, CollectionsRequest, ReadAhead, DisputedRead, StatesRequest>;

/// The requests under way: finds the one that an event is for, lets it react, and takes it away
/// once it is done. Sees to it that each is woken when it wants to be and answers by its
/// deadline, and that there are never more than the limits allow. A write that has answered may
/// listen on until then for the replicas that have not, for they are owed a hint; it no longer
/// counts against the limit of those that clients wait for.
class InFlight {
 public:
  InFlight(const Config& config, NodeId self, const Secret& secret, Random random);

  /// This node, once its actors are confirmed.
  NodeId issuer() const { return config_.may_issue ? self_ : NodeId{}; }
  void confirm_actors() { config_.may_issue = true; }
  void set_disk_full(bool full) { config_.disk_full = full; }
  /// Returns a put at this node if it is a replica whose disk can take the write, else a forwarded one.
  Request write_request(Requester requester, Write&& write, const View& view) const;

  /// What `standard` means for a read.
  void read_at(port::QuorumLevel standard) { config_.read = standard; }

  /// Those that are waited for, and those that only listen on.
  std::size_t size() const { return works_.size() - listening_; }
  std::size_t listening() const { return listening_; }
  /// `overloaded` where one more request of so many bytes would be too much.
  Result<void> admit(std::size_t bytes, port::Outbox& out) const;
  /// `traced`: the answer is to say what was done for the request.
  void start(Request&& request, std::size_t bytes, Instant deadline, const View& view, port::Outbox& out,
             bool traced = false);
  /// Starts the request that `make` returns, which is then constructed in its slot and not moved.
  void start_made(const auto& make, std::size_t bytes, Instant deadline, const View& view, port::Outbox& out,
                  bool traced) {
    bytes_ += bytes;
    begin(works_.emplace(make, bytes, view.now, deadline), view, out, traced);
  }

  /// Takes what it needs out of the reply.
  template <class Reply>
  void on_message(NodeId from, Reply& reply, const View& view, port::Outbox& out) {
    works_.expect(reply.request.value);
    if constexpr (port::OneOf<Reply, wire::ReadReply, wire::ScanReply>)
      replica_latencies_.on_answer(from, reply.request, view.now);
    if (Trace* trace = trace_of(reply.request.value)) trace->answered(view.now, from, error_in(reply));
    react(reply.request.value, view, out, [&](auto& request, Step& step) {
      if constexpr (requires { request.on_message(from, std::move(reply), step); })
        return request.on_message(from, std::move(reply), step);
      else
        return Progress::waiting;
    });
  }
  void on_storage(std::uint64_t number, Result<storage::Answer>&& answer, const View& view, port::Outbox& out);
  void on_timer(std::uint64_t number, const View& view, port::Outbox& out);
  void on_peer_lost(NodeId peer, const View& view, port::Outbox& out);
  void on_ring(const View& view, port::Outbox& out);

  /// Serves Step::turn_callback().
  flow::Waiter::Then turn_callback(std::uint64_t number);
  /// A request can have *parts*, which run as requests of their own. These two take effect after the present reaction:
  /// one starts a part, and one calls on_part_done() of the request with that number.
  void start_part(Request&& part, Instant deadline) { new_parts_.emplace_back(std::move(part), deadline); }
  void end_part(std::uint64_t request) { ended_parts_.push_back(request); }
  PartStates<PagesAhead>& pages_ahead() { return pages_ahead_; }
  PartStates<Disputes::State>& disputes() { return disputes_; }

  /// For what a request wants to know before it is started.
  Step step_at(Instant deadline, const View& view, port::Outbox& out, std::uint64_t number = 0);
  const std::map<NodeId, LastAck>& last_acks() const { return last_acks_; }

 private:
  struct Work {
    Work(const auto& make, std::size_t size, Instant now, Instant until)
        : request(make()), bytes(size), began(now), deadline(until), wake(until) {}

    Request request;
    std::size_t bytes{};
    Instant began;
    Instant deadline;
    Instant wake;
    bool answered{};
    bool hedged{};  ///< an earlier attempt may take effect, so every failure is in doubt
    std::unique_ptr<Trace> trace;  ///< of one that asked for it
  };

  Trace* trace_of(std::uint64_t number) {
    const Work* work = works_.find(number);
    return work == nullptr ? nullptr : work->trace.get();
  }
  template <class Reply>
  static const Error* error_in(const Reply& reply) {
    if constexpr (requires { reply.error; })
      return reply.error ? &*reply.error : nullptr;
    else
      return reply.result.error ? &*reply.result.error : nullptr;
  }

  /// `reaction` is called with the request, whatever its kind, and a step.
  template <class Reaction>
  void react(std::uint64_t number, const View& view, port::Outbox& out, Reaction reaction) {
    Work* work = works_.find(number);
    if (work == nullptr) return;
    Step step = step_at(work->deadline, view, out, number);
    step.wake = work->wake;
    step.began = work->began;
    const std::size_t before = out.effects().size();
    Progress progress = Progress::finished;
    if (view.now >= work->deadline)
      std::visit([&](auto& request) { request.on_deadline(step); }, work->request);
    else
      progress = std::visit([&](auto& request) { return reaction(request, step); }, work->request);
    if (work->trace || work->hedged) follow(*work, before, step);
    settle(*work, progress, step);
    if (!new_parts_.empty() || !ended_parts_.empty()) serve_parts(view, out);
    arm_timer(out);
  }
  void begin(std::uint64_t number, const View& view, port::Outbox& out, bool traced);
  void settle(Work& work, Progress progress, Step& step);
  /// Looks at the effects that a reaction has added.
  void follow(Work& work, std::size_t first, const Step& step);
  Request hedge(Work& work, ForwardedWrite& first, const Step& step) const;
  void serve_parts(const View& view, port::Outbox& out);
  void let_listen(Work& work);
  Progress begin_next_stage(Work& work, Step& step);
  void wake(std::uint64_t number, const View& view, port::Outbox& out);
  void arm_timer(port::Outbox& out);

  Config config_;
  NodeId self_;
  Secret secret_;
  ReadLatency read_latency_;
  ReplicaLatencies replica_latencies_;
  std::map<NodeId, LastAck> last_acks_;
  PartStates<PagesAhead> pages_ahead_;  ///< these two outlive the requests
  PartStates<Disputes::State> disputes_;
  std::vector<std::pair<Request, Instant>> new_parts_;
  std::vector<std::uint64_t> ended_parts_;
  SlotTable<Work> works_;
  std::size_t bytes_{};  ///< of those that are waited for
  std::size_t listening_{};
  WakeQueue wakes_;
  std::uint64_t timer_{};         ///< the number of the timer that counts
  std::optional<Instant> armed_;  ///< when it goes off
};

}  // namespace starling::coordinator
