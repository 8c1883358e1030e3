#pragma once

#include <memory>
#include <span>
#include <string>

#include "base/random.hpp"
#include "node/config.hpp"
#include "port/event.hpp"
#include "port/outbox.hpp"
#include "port/secrets.hpp"
#include "ring/policy.hpp"
#include "storage/boot_record.hpp"

namespace starling::node {

struct Rooms;

/// An event beside those of port::Event, which know nothing of the rooms that are configured: the operator has changed
/// the configuration of a node that runs. It takes over what requests mean that do not say it, and the rates and
/// periods of transfer and repair; all else is for its next start.
struct ConfigChanged {
  Config config;
};

/// The node's announced host names now resolve to these addresses.
struct AddressChanged {
  Address peer;
  Address client;
};

/// One node of the cluster: a deterministic state machine without clock, socket, thread or file.
/// It hands each event to the room that knows, and has no protocol logic of its own. The same
/// class runs under libuv in production and under the simulator.
class Node {
 public:
  Node(Config config, storage::BootRecord boot, Random random, port::SecretSource secrets);
  ~Node();

  /// Sets the HTTP address that gossip announces. Call it before start(), once the port is bound.
  void announce_http(std::string address);
  /// Once, before the first step: arms the first timers.
  void start(Instant now, port::Outbox& out);
  /// Steps through events that are ready at one instant, in order, and takes their contents.
  void step(std::span<port::Event> events, Instant now, port::Outbox& out);
  void step(port::Event&& event, Instant now, port::Outbox& out) { step(std::span(&event, 1), now, out); }
  void step(const ConfigChanged& event, Instant now, port::Outbox& out);
  void step(const AddressChanged& event, Instant now, port::Outbox& out);
  /// Sets the reading of this machine's wall clock for the following steps. Take it together with their `now`.
  void set_wall_time(WallTime wall);
  /// Records the latest measurement of this node's resources.
  void set_usage(const wire::Usage& usage, Instant now);

  /// Returns the policy of the stored ring, also before start(); an empty one if the node is in no cluster. The
  /// reference is valid until the next step.
  const ring::Policy& policy() const;
  /// Returns that ring's epoch, or zero. The policy changes only when it does, so a driver compares it after steps.
  Epoch epoch() const;
  /// Returns that ring's cluster, or zero.
  ClusterId cluster_id() const;
  /// Returns who has asked this node for a change of the policy that is later than `epoch`, or nothing.
  std::string policy_author_since(Epoch epoch) const;
  /// Returns that ring's number of partitions, or zero.
  std::uint32_t partitions() const;
  /// Fails with `not_ready` while that policy is too old to serve its users (admin::PolicyAge).
  Result<> check_users(Instant now, WallTime wall) const;
  /// Fails unless this node serves, and reaches a quorum for at least half of the keys.
  Result<> check_quorums() const;
  /// Returns whether this node serves and is fit for clients, as its readiness probe asks.
  bool passes_probe(Instant now) const;
  /// Returns whether the stored ring has this node as a member that has finished joining.
  bool is_established() const;
  /// Returns false while this member has lost state, and the others have not admitted its new incarnation.
  bool is_admitted() const;
  /// Records whether the process is short of processor time, which makes every other resource look slow.
  void set_cpu_saturated(bool is_saturated);
  bool has_waiting_requests() const;
  /// Returns how many more reads or writes this node can begin soon.
  std::int64_t free_requests() const;
  /// Returns the message that names the resource of which this node is short, or an empty one.
  std::string overload_message(Instant now) const;
  void note_token_use(const TokenHash& token, WallTime wall);

  /// Returns the configuration, with the changes taken over since the start.
  const Config& config() const;

  /// Returns whether this node or a reachable member has the peer address. Always false while the node is in no cluster
  /// or reaches none of the other members.
  bool is_in_touch_with(const Address& peer) const;

  /// What people call another node; empty where that is not known.
  std::string name_of(NodeId node) const;
  /// What people call a member of the cluster that is known to speak no such new version of the peer protocol; empty
  /// where there is none.
  std::string older_member(wire::Version version) const;

 private:
  std::unique_ptr<Rooms> rooms_;
};

}  // namespace starling::node
