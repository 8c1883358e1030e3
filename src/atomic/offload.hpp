#pragma once

#include <map>
#include <vector>

#include "atomic/register.hpp"
#include "format/key.hpp"

/// Every write stores and sends all receipts of its key, so a burst of clients would make the key heavy for a minute.
/// Many old receipts therefore move to the acceptors' caches (RetiredReceipts), in three proposals of one proposer:
///
/// 1. One that holds them is chosen, so they are true.
/// 2. The next hands them to the acceptors. Once it is chosen, every majority knows them.
/// 3. The third drops them, and raises `forgotten_ms`. Older releases and backups thus put their retries in doubt.
///
/// The list's *marker* says that the receipts of the times after its `sequence`, up to its `applied_ms`, are at the
/// replicas of the partition's version `version`.
namespace starling::atomic {

/// Returns the time up to which writes may have a receipt neither in the list nor at these replicas.
std::uint64_t forgotten_everywhere_ms(const Receipts::List& list, Epoch version);
/// Returns whether an attempt may still arrive whose receipt only a prepare finds.
bool has_offloaded(const Receipts& receipts, const ClusterTime& time);
/// Returns the fingerprint under which a session's last sequence number is cached, as a receipt's version.
std::uint64_t session_fingerprint(const ring::Key& key, std::uint64_t session);

/// A proposer's progress in these steps, for the few keys that need them.
class Offloads {
 public:
  /// Takes the key's next step with a proposal. Returns the receipts that its accepts are to carry.
  std::vector<wire::AtomicReceipt> on_proposal(const ring::Key& key, Register& state, const ClusterTime& time);
  /// Reports that the key's last proposal was chosen.
  void on_chosen(const ring::Key& key);
  /// Must precede each proposal that does not pass on_proposal().
  void cancel(const ring::Key& key) { keys_.erase(key); }

 private:
  enum class Stage : std::uint8_t { proposed, chosen, handing, handed };
  struct Offload {
    Stage stage{};
    Epoch version;
    std::vector<Receipt> receipts;
  };

  std::map<ring::Key, Offload> keys_;
};

}  // namespace starling::atomic
