#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "sim/check/loss.hpp"
#include "sim/world/host.hpp"

namespace starling::sim {

struct WorldConfig {
  std::uint64_t seed = 1;
  std::size_t hosts = 3;
  std::size_t spare = 0;  ///< of these hosts, the last ones: switched off until they are put to use
  std::size_t zones = 0;  ///< if not 0, the hosts are in the zones "z0", "z1", ... in turn
  std::size_t machines = 0;  ///< if not 0, the nodes name the machines "m0", "m1", ... in turn
  EngineKind engine = EngineKind::log;
  storage::Sending sending{};
  bool cold{};  ///< see Directory::make_cold()
  node::Config node;  ///< names and addresses are filled in
  SiteIndex site{};
  std::shared_ptr<Agenda> agenda{};  ///< of linked worlds; unset: the world has its own
  /// Selects the delays of all messages and commits. The same nodes then see events in another order, as they do after
  /// any change of the product.
  std::uint64_t schedule{};
};

/// A whole cluster in one thread, driven by one number: hosts, the network between them, and time.
/// The same seed gives the same events in the same order with every compiler.
class World {
 public:
  explicit World(WorldConfig config);

  Agenda& agenda() { return *agenda_; }
  Network& network() { return network_; }
  Random& random() { return random_; }
  Host& host(std::size_t i) { return *hosts_[i]; }
  std::size_t hosts() const { return hosts_.size(); }
  Instant now() const { return agenda_->now(); }
  const Trace& trace() const { return trace_; }
  const WorldConfig& config() const { return config_; }

  static Address address_of(std::size_t host);
  /// One more machine, not started. With seeds it asks there by itself to join.
  Host& add_host(std::vector<Address> seeds = {});

  /// Everybody who is in service.
  void start_all();
  /// Switched off, and left so by all that starts or heals hosts, until it is put to use again.
  void retire(HostIndex host);
  void put_to_use(HostIndex host);
  bool in_service(HostIndex host) const { return !retired_.contains(host); }
  void run_for(Duration duration) { agenda_->run_to(now() + duration); }
  /// Until the condition holds (then true), at most for so long. Looked at every 10 ms.
  bool run_until(const std::function<bool()>& condition, Duration at_most);
  /// Asks and waits; nothing if there was no answer within 30 s.
  std::optional<port::ClientReply> ask(std::size_t host, port::ClientRequest request);
  /// Host 0 founds a cluster of all hosts. True when all of them are ready.
  bool found();

  /// The names of seeds lead to where machines are now: those that have all moved while they could not talk would not
  /// find each other.
  void tell_who_moved();
  bool is_known_to_seeds(HostIndex host) const;
  /// Gives each ready node the other address of every such node, and its own, as further seeds.
  void seed_with_aliases();
  void cut(HostIndex a, HostIndex b);
  /// Restarts a host that may be damaged with a check of all its files, as the scrub would in time. A directory that
  /// cannot be salvaged is wiped, as the node's last message advises.
  void scrub(HostIndex index);
  /// No partition, nobody frozen, everybody who is in service is up.
  void heal();
  /// How often that was done: what was to go wrong later no longer must.
  std::size_t heals() const { return heals_; }
  bool all_ready() const;
  /// Every host that is up knows those that are up as alive, and the others as dead or gone.
  bool all_see_all() { return misjudgement().empty(); }
  /// Who does not, in words; empty if there is nobody.
  std::string misjudgement();

  /// What machines lost that they had acknowledged; the fault that causes a loss notes it here.
  void note(Loss loss) { losses_.push_back(loss); }
  const std::vector<Loss>& losses() const { return losses_; }

  /// Carries the hosts' calls to other sites (wan.hpp).
  Host::CallSite call_site;
  /// Called when all disks have returned to a snapshot.
  std::function<void()> on_rolled_back;

 private:
  WorldConfig config_;
  Random random_;
  std::shared_ptr<Agenda> agenda_;
  Trace trace_;
  Network network_;
  std::vector<std::unique_ptr<Host>> hosts_;
  std::set<HostIndex> retired_;
  std::vector<Address> seeds_;  ///< as last told
  std::size_t heals_{};
  std::vector<Loss> losses_;
};

}  // namespace starling::sim
