#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "gateway/state/gateway.hpp"
#include "node/node.hpp"
#include "sim/world/clock.hpp"
#include "sim/world/disk.hpp"
#include "sim/world/network.hpp"
#include "sim/world/trace.hpp"

namespace starling::sim {

/// A machine: a disk that lasts, and a process, the unchanged Node, that comes and goes.
/// What a driver does in production, in one thread and on simulated time.
class Host final : public Endpoint {
 public:
  using Answered = std::function<void(std::optional<port::ClientReply>)>;
  using SiteAnswered = std::function<void(Result<Bytes>)>;
  using CallSite = std::function<void(HostIndex, port::SiteCall, SiteAnswered)>;

  Host(Agenda& agenda, Network& network, Trace& trace, node::Config config, Random random);
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;

  void start();
  /// SIGKILL, or the power goes. Clients that wait learn that their connection broke.
  void kill();
  /// SIGTERM.
  void ask_to_stop();
  /// SIGSTOP and SIGCONT: all that arrives meanwhile arrives afterwards.
  void freeze() { frozen_ = true; }
  void thaw();
  /// Gives the event loop a rate: events then queue while it is busy. A step takes one unit of time, four more for
  /// each message or command that it sends, and one for each kilobyte or eight rows that it passes on.
  void limit_loop(Duration unit) { loop_unit_ = unit; }
  std::uint64_t loop_units() const { return loop_units_; }
  /// Returns how long the next event has waited.
  Duration loop_backlog() const { return queued_.empty() ? Duration() : agenda_.now() - queued_.front().first; }
  /// Listens elsewhere from the next start on.
  void move_to(Address peer) { config_.peer = peer; }
  /// Returns the configuration for the next start.
  node::Config& config() { return config_; }
  /// Reports this usage from now until the process ends.
  void set_usage(const wire::Usage& usage) { node_->set_usage(usage, clock_.now()); }
  /// Changes the address of the running node.
  void renumber(Address peer);
  /// Names this zone and machine from the next start on.
  void label(std::string zone, std::string machine) {
    config_.zone = std::move(zone);
    config_.machine = std::move(machine);
  }
  /// Runs another release from the next start on, which speaks the peer protocol up to this version.
  void install(wire::Version newest) {
    if (!release_pinned_) config_.speaks = newest;
  }
  /// Installs the newest release for good, as an operator does who finishes the upgrade.
  void pin_newest_release() {
    install(wire::newest_version);
    release_pinned_ = true;
  }
  bool release_pinned() const { return release_pinned_; }
  /// The names of the seeds in its configuration stand for these addresses from now on.
  void resolve_seeds(const std::vector<Address>& seeds);

  /// Answered with nothing if the process is not there, or dies before it answers.
  void ask(port::ClientRequest request, Answered answered, port::Priority priority = {});
  std::int64_t free_requests() const { return node_ ? node_->free_requests() : 0; }

  /// How many clients wait for an answer. Other sites always have a poll under way, which counts only once it is overdue.
  std::size_t owes() const;

  bool up() const override { return node_ != nullptr; }
  bool ready() const { return node_ && ready_; }
  bool frozen() const override { return frozen_; }
  /// At any time until now: it may be known to others.
  bool has_run() const { return id() != NodeId{}; }
  /// Why the process stopped by itself, if the last one did.
  const std::optional<port::Halt>& halted() const { return halted_; }
  /// Returns whether that process could not even open its directory.
  bool failed_to_open() const { return failed_to_open_; }
  /// Returns null while the process is down.
  const ring::Policy* policy() const { return node_ ? &node_->policy() : nullptr; }
  /// Fails if the process, which must be up, serves no users now.
  bool is_admitted() const { return !node_ || node_->is_admitted(); }
  Result<> check_users() const { return node_->check_users(clock_.now(), clock_.wall()); }
  /// Returns when this process, once ready, was first sent a ring of this epoch or a later one.
  std::optional<Instant> told_of(Epoch epoch) const;
  NodeId id() const { return hello_.node; }
  HostIndex index() const { return index_; }
  Address peer() const { return config_.peer; }
  /// Where clients enter (connection.hpp). ask() is below it.
  const std::shared_ptr<gateway::Gateway>& gateway() const { return gateway_; }
  Agenda& agenda() { return agenda_; }
  Disk& disk() { return disk_; }
  Clock& clock() { return clock_; }
  /// How often a notice of this kind was given, over all lives.
  std::uint64_t noticed(port::NoticeKind kind) const;

  /// A process has started, with what the directory knew; and it goes by the ring that it has saved.
  std::function<void(const storage::BootRecord&)> on_started;
  std::function<void()> on_ring_adopted;
  std::function<void(const port::Notice&)> on_notice;
  /// Selects messages that never arrive, for a history that depends on which news comes first.
  std::function<bool(const wire::Message&)> misses;
  CallSite call_site;

  wire::Hello hello() const override { return hello_; }
  void receive(port::Event event) override;
  /// Steps them as one batch, unless the loop has a rate.
  void receive_all(std::vector<port::Event> events) override;

 private:
  /// Records an event that the node is about to get. Returns false if the node misses it.
  bool record(const port::Event& event);
  void step(port::Event event);
  void step_all(std::vector<port::Event> events);
  void step_recorded(std::span<port::Event> events);
  void take_queued();
  void carry_out(port::Outbox& out);
  void arm(port::Ticket ticket, Instant at);
  void end_process();

  Agenda& agenda_;
  Network& network_;
  Trace& trace_;
  node::Config config_;
  Random random_;
  HostIndex index_;
  Disk disk_;
  Clock clock_;
  std::shared_ptr<gateway::Gateway> gateway_ = std::make_shared<gateway::Gateway>();
  std::unique_ptr<node::Node> node_;
  std::uint64_t life_{};
  wire::Hello hello_;
  bool ready_{};
  bool frozen_{};
  bool failed_to_open_{};
  bool release_pinned_{};
  std::vector<port::Event> kept_;
  std::vector<port::Event> stored_;  ///< the answers that the disk is just giving
  Duration loop_unit_{};
  std::uint64_t loop_units_{};
  bool is_busy_{};
  std::deque<std::pair<Instant, port::Event>> queued_;
  std::map<Epoch, Instant> told_of_;
  std::optional<port::Halt> halted_;
  struct Asked {
    Answered answered;
    Instant due;
  };
  std::map<port::ClientToken, Asked> asked_;
  std::uint64_t last_token_{};
  std::map<port::NoticeKind, std::uint64_t> notices_;

  friend struct CarryOut;
};

}  // namespace starling::sim
