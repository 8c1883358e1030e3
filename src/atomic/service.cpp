#include "atomic/service.hpp"

#include "atomic/handover.hpp"
#include "atomic/sweeper.hpp"
#include "atomic/watches.hpp"
#include "causal/codec.hpp"
#include "port/asker.hpp"
#include "storage/transient_records.hpp"

namespace starling::atomic {

namespace {

/// The resolution of all timeouts. The timer runs only while there is work.
constexpr Duration tick = 10ms;
constexpr Duration sweep_timeout = 2s;

}  // namespace

struct Service::Roles {
  Roles(const storage::BootRecord& boot, const std::set<PartitionId>& recovering, Instant now)
      : self(boot.node),
        last_request(port::first_request(port::Room::atomic, boot.nonce)),
        clock(now),
        ceiling(boot.record(Ceiling::record_name)),
        retired(boot.records, now),
        sync(ceiling, boot.record(storage::witnessed_votes_record), !boot.damage.empty() || !boot.lost.empty(),
             boot.unclean_stop, recovering),
        proposer(ceiling, acceptor, sync, retired, clock, scripts, Random(boot.nonce)),
        learner(proposer, acceptor, sync, scripts, Random(boot.nonce + 1)),
        router(learner, proposer, Random(~boot.nonce)) {
    router.run_later = proposer.run_later = [this](const port::View& view, port::Outbox& out, const auto& reaction) {
      run(view, out, reaction);
    };
  }

  /// Runs a reaction, and delivers the replies that the roles send to this node.
  void run(const port::View& view, port::Outbox& out, const auto& reaction) {
    Step step{view, self, last_request, own_replies, out};
    clock.observe(view);
    if (sync.has_lost_data()) retired.on_data_lost();
    reaction(step);
    do {
      while (!own_replies.empty()) deliver_own_replies(step);
      watches.poll(step);
    } while (!own_replies.empty());
    arm(view, out);
  }

  void arm(const port::View& view, port::Outbox& out) {
    const bool starting = sync.starting() && view.ring.policy().allows(ring::Feature::atomic_keys);
    const bool has_work = starting || router.in_flight() > 0 || learner.has_reads() || !proposer.idle();
    const auto due = has_work ? view.now + tick : watches.due();
    if (!due || (armed_for && armed_for <= due)) return;
    armed_for = due;
    out.arm({port::Room::atomic, ++last_timer}, *due);
  }

  void deliver_own_replies(Step& step) {
    delivered.swap(own_replies);
    for (OwnReply& reply : delivered) std::visit([&](auto& one) { deliver(self, one, step); }, reply);
    delivered.clear();
  }

  template <class T>
  void deliver(NodeId from, T& message, Step& step) {
    if constexpr (std::same_as<T, wire::AtomicForward>) {
      if (from != self) clock.add_stall(message.operation);
      router.on_message(from, std::move(message), step);
    } else if constexpr (std::same_as<T, wire::AtomicOutcome>) {
      if (from == self && port::asker_of(message.request) == port::Room::coordinator && message.request.value != 0)
        return step.out.send_locally(std::move(message));
      handover.on_message(message, step);
      router.on_message(from, std::move(message), step);
    } else if constexpr (port::OneOf<T, wire::AtomicConfirm, wire::AtomicConfirmed>) {
      learner.on_message(from, std::move(message), step);
    } else if constexpr (port::OneOf<T, wire::AtomicPrepare, wire::AtomicAccept>) {
      acceptor.on_request(from, std::move(message), step);
    } else if constexpr (std::same_as<T, OwnPromise>) {
      proposer.on_promise(from, message.promise, std::move(message.row), step);
    } else if constexpr (std::same_as<T, wire::AtomicPromise>) {
      proposer.on_promise(from, message, causal::decode_filled_object(message.object, step.view.baselines), step);
    } else if constexpr (std::same_as<T, wire::AtomicAccepted>) {
      proposer.on_message(from, message, step);
    } else if constexpr (std::same_as<T, wire::AtomicChanged>) {
      watches.on_message(message, step);
    } else if constexpr (std::same_as<T, wire::AtomicReceipts>) {
      retired.accept(message.receipts, step);
    } else if constexpr (Message<T>) {
      sync.on_message(from, message, step);
    }
  }

  NodeId self;
  std::uint64_t last_request;
  std::vector<OwnReply> own_replies;
  std::vector<OwnReply> delivered;  ///< apart from these, since a delivery may add replies
  std::optional<Instant> armed_for;
  std::uint64_t last_timer{};
  ClockGuard clock;
  Ceiling ceiling;
  RetiredReceipts retired;
  Sync sync;
  Acceptor acceptor{ceiling, retired, sync};
  redis::ScriptBudget scripts;
  Proposer proposer;
  Learner learner;
  Router router;
  Watches watches{router};
  Handover handover{proposer};
};

Service::Service(const storage::BootRecord& boot, const std::set<PartitionId>& recovering, Instant now)
    : roles_(std::make_unique<Roles>(boot, recovering, now)) {}
Service::~Service() = default;

void Service::on_client(port::ClientToken client, port::AtomicRequest&& request, const port::View& view,
                        port::Outbox& out) {
  roles_->run(view, out, [&](Step& step) {
    if (request.watched_version) return roles_->watches.on_client(client, std::move(request), step);
    roles_->clock.add_stall(request.operation);
    roles_->router.on_client(client, std::move(request), step);
  });
}

void Service::on_message(NodeId from, wire::Message message, const port::View& view, port::Outbox& out) {
  roles_->run(view, out,
              [&](Step& step) { std::visit([&](auto& one) { roles_->deliver(from, one, step); }, message); });
}

void Service::on_storage(std::uint64_t number, Result<storage::Answer>&& answer, const port::View& view,
                         port::Outbox& out) {
  const wire::RequestId request{number};
  roles_->run(view, out, [&](Step& step) {
    if (roles_->learner.on_storage(request, answer, step)) return;
    if (roles_->ceiling.on_storage(request, answer.has_value())) return roles_->acceptor.on_ceiling(answer, step);
    roles_->sync.on_storage(request, answer, step);
    // The acceptor records its vote for an own proposal before the proposer counts it.
    roles_->acceptor.on_storage(request, answer, step);
    roles_->proposer.on_storage(request, answer, step);
  });
}

void Service::on_timer(std::uint64_t number, const port::View& view, port::Outbox& out) {
  if (number != roles_->last_timer) return;
  roles_->armed_for.reset();
  roles_->run(view, out, [&](Step& step) {
    if (roles_->sync.starting()) roles_->sync.poll(step);
    roles_->learner.poll(step);
    roles_->proposer.poll(step);
  });
  roles_->run(view, out, [&](Step& step) { roles_->router.poll(step); });
}

void Service::on_ready(const port::View& view, port::Outbox& out) {
  roles_->sync.on_ready();
  poll(view, out);
}

void Service::on_ring(const port::View& view, port::Outbox& out) {
  roles_->run(view, out, [&](Step& step) {
    roles_->retired.poll(step);
    roles_->sync.poll(step);
    roles_->proposer.poll(step);
    roles_->watches.read_again(std::nullopt, step);
  });
}

void Service::on_connected(NodeId peer, const port::View& view, port::Outbox& out) {
  roles_->run(view, out, [&](Step& step) {
    roles_->sync.ask(peer, step);
    roles_->retired.on_connected(peer);
    roles_->watches.read_again(peer, step);
  });
}

void Service::on_peer_lost(NodeId peer, const port::View& view, port::Outbox& out) {
  roles_->run(view, out, [&](Step& step) {
    roles_->learner.on_peer_lost(peer, step);
    roles_->proposer.on_peer_lost(peer, step);
    roles_->router.on_peer_lost(peer, step);
    roles_->watches.read_again(peer, step);
  });
}

bool Service::drain(ring::Homes stopped, const port::View& view) {
  return roles_->router.drain(std::move(stopped), view);
}

void Service::on_rows_lost() { roles_->proposer.on_rows_lost(); }

void Service::on_stop(const port::View& view, port::Outbox& out) {
  roles_->run(view, out, [&](Step& step) {
    roles_->watches.refuse_all({ErrorCode::not_ready, "this node is stopping; ask another node"}, step);
    roles_->sync.save_witnessed(step);
  });
}

void Service::poll(const port::View& view, port::Outbox& out) {
  roles_->acceptor.poll(view.now);
  roles_->run(view, out, [&](Step& step) {
    roles_->retired.poll(step);
    roles_->sync.poll(step);
    roles_->sync.save_witnessed(step);
  });
}

void Service::sweep(const ring::Key& key, const port::View& view, port::Outbox& out) {
  roles_->run(view, out, [&](Step& step) {
    const Sweeper sweeper(roles_->ceiling, roles_->acceptor, roles_->sync, roles_->clock, step);
    const PartitionId partition = step.partition_of(key);
    const bool by_majority = sweeper.expires_by_majority(key);
    if (!by_majority && (view.ring.moving(partition) || !roles_->clock.is_steady())) return;
    const Purpose purpose = by_majority ? Purpose::expiry : Purpose::sweep;
    roles_->proposer.submit(key, {step.self, {}, {}, purpose, view.now, view.now + sweep_timeout}, step);
  });
}

void Service::erase_remnants(const ring::Key& key, const port::View& view, port::Outbox& out) {
  roles_->run(view, out, [&](Step& step) {
    roles_->proposer.submit(key, {step.self, {}, {}, Purpose::erasure, view.now, view.now + sweep_timeout}, step);
  });
}

std::optional<Instant> Service::oldest_offloaded_data() const { return roles_->retired.oldest_data(); }

void Service::with_sweeper(const port::View& view, port::Outbox& out, const std::function<void(Sweeper&)>& reaction) {
  roles_->run(view, out, [&](Step& step) {
    Sweeper sweeper(roles_->ceiling, roles_->acceptor, roles_->sync, roles_->clock, step);
    reaction(sweeper);
  });
}

std::uint64_t Service::highest_round() const { return roles_->ceiling.highest_round(); }

void Service::on_pull(NodeId from, const wire::PullRequest& pull, port::Outbox& out) const {
  const std::uint64_t round = highest_round();
  if (pull.whole && round != 0) out.send(from, wire::AtomicSyncReply{.request = {}, .round = round});
}

bool Service::hold(NodeId from, wire::PullReply& page, const port::View& view, port::Outbox& out) {
  bool held = false;
  roles_->run(view, out, [&](Step& step) { held = roles_->handover.hold(from, page, step); });
  return held;
}

std::vector<std::pair<NodeId, wire::PullReply>> Service::take_pages() { return roles_->handover.take_pages(); }
std::size_t Service::sweeps() const { return roles_->proposer.sweeps(); }
std::uint64_t Service::swept() const { return roles_->proposer.swept(); }
Result<> Service::may_vote(PartitionId partition, const port::View& view) const {
  return roles_->sync.may_vote(partition, view);
}
std::size_t Service::heard(PartitionId partition, const ring::Ring& ring) const {
  return roles_->sync.heard(partition, ring);
}
std::size_t Service::heard() const { return roles_->sync.heard(); }
bool Service::take_rollback() { return roles_->sync.take_rollback(); }
const CompressionTotals& Service::written() const { return roles_->proposer.written(); }
std::size_t Service::in_flight() const { return roles_->router.in_flight(); }
bool Service::idle() const {
  return in_flight() == 0 && roles_->learner.idle() && roles_->proposer.idle() && roles_->acceptor.idle();
}

}  // namespace starling::atomic
