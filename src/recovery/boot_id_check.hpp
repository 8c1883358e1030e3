#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "port/outbox.hpp"
#include "port/tickets.hpp"
#include "ring/ring.hpp"
#include "storage/boot_record.hpp"
#include "wire/boot_id.hpp"

namespace starling::recovery {

/// Detects cloned and restored directories before a node acts as a member. Compares the last boot id that the directory
/// announced with the latest that peers know:
///
///   the same or an earlier one    the directory is current
///   another, still running        it is a clone, and this process exits
///   another, stopped              it is a stale copy
///
/// Addresses and disk ids cannot decide this: nodes move, and cloned machines keep both.
class BootIdCheck {
 public:
  static constexpr const char* record_name = "life";

  enum class Verdict : std::uint8_t {
    none,      ///< undecided
    original,  ///< enough peers confirmed the boot id
    behind,    ///< peers know a later boot, which has ended
    copy,      ///< another boot is running and has answered
    unheard,   ///< too few members answer
  };

  BootIdCheck(const storage::BootRecord& boot, Address peer, port::Tickets& tickets);

  /// Queries the members' last known addresses and the seeds.
  void start(const ring::Ring& ring, const std::vector<wire::MemberUpdate>& members, const std::vector<Address>& seeds,
             Instant now, port::Outbox& out);
  void on_seeds(const std::vector<Address>& seeds, port::Outbox& out);
  void move_to(const Address& peer) { peer_ = peer; }
  void on_answer(const wire::BootIdQuery& answer, Instant now, port::Outbox& out);
  void on_timer(port::Ticket ticket, Instant now, port::Outbox& out);

  Verdict verdict() const { return verdict_; }
  /// Returns the latest boot known to peers, which the new one must follow.
  wire::BootId latest() const { return latest_.life; }
  /// Returns the error message for a cloned directory.
  std::string clone_message() const;

  /// Encodes the boot id record, which must be stored before the id is announced.
  Bytes record_of(wire::BootId told) const;

 private:
  bool is_ours(const wire::BootId& life) const;
  /// Returns whether the peer believes that this boot runs at another address.
  bool runs_elsewhere(const wire::BootIdQuery& answer) const;
  void probe_duplicate(const wire::BootIdQuery& answer, Instant now, port::Outbox& out);
  void ask(Address at, port::Outbox& out) const;
  void conclude(Instant now);

  NodeId self_;
  Address peer_;
  std::uint64_t question_;
  Generation booted_;                      ///< this boot's generation
  std::optional<wire::BootId> announced_;  ///< the last id that this directory announced
  Generation unknown_until_;               ///< generations up to this may be ours, from a release without boot ids
  bool elsewhere_;
  port::Tickets& tickets_;
  port::Ticket timer_;

  ClusterId cluster_;
  std::set<NodeId> others_;
  std::vector<NodeId> voters_;   ///< half of them suffice; a joiner may have been lost before it ever served
  std::set<NodeId> successors_;  ///< unknown members: waiting is useless once they may have replaced all silent ones
  std::set<Address> addresses_;
  std::map<NodeId, wire::BootIdQuery> answers_;
  wire::BootIdQuery latest_;
  Instant begun_;
  std::optional<Instant> duplicate_since_;  ///< since when a possible duplicate is being queried
  Address duplicate_;
  Verdict verdict_{Verdict::none};
};

/// Returns a member's answer. `known` is its entry for the node in question, or null.
wire::BootIdQuery answer_to(const wire::BootIdQuery& call, NodeId speaker, const wire::MemberUpdate* known);

}  // namespace starling::recovery
