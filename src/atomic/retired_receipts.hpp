#pragma once

#include <deque>
#include <map>
#include <set>
#include <span>
#include <string>

#include "atomic/register.hpp"
#include "atomic/step.hpp"
#include "format/register_head.hpp"

/// The receipts of 0.4.0, which are used until the upgrade from it is finished. Its registers hold only the newest.
/// The others *retire*: one chosen proposal hands them to the acceptors, and the next one drops them.
namespace starling::atomic {

Receipt from_wire(const wire::AtomicReceipt& receipt);
/// Returns the receipts as a register of format 1 stores them.
std::vector<format::ShortReceipt> short_receipts(const Register& state);
std::vector<wire::AtomicReceipt> retiring_receipts(const Register& state);
/// Drops the receipts that were retiring, and retires all but the newest `kept`. The register must be a chosen one.
void retire_receipts(Register& state, std::size_t kept);

/// An acceptor's retired receipts: those that 0.4.0 has stored, and those that it was handed since its start,
/// also by offload.hpp.
class RetiredReceipts {
 public:
  RetiredReceipts(const std::map<std::string, Bytes>& records, Instant now);

  /// Follows the ring, forgets old receipts, and deletes the records once they are obsolete.
  void poll(Step& step);
  void add(std::span<const wire::AtomicReceipt> receipts, Instant now);
  /// Adds those of an accept. Offloaded ones are also stored, before the proposal, since a client may repeat a write
  /// without saying so.
  void accept(std::span<const wire::AtomicReceipt> receipts, Step& step);
  void on_connected(NodeId peer) { handed_to_.erase(peer); }
  /// Reports that the stored receipts may be incomplete.
  void on_data_lost() { stored_since_ms_ = undated; }

  /// Returns false once no retry can need a receipt that has retired from a register of 0.4.0.
  bool in_use() const { return !records_.empty(); }
  /// Returns the arrival of the oldest stored receipt whose reply holds data.
  std::optional<Instant> oldest_data() const;
  /// Returns null if the receipt is unknown.
  const wire::AtomicReceipt* find(std::uint64_t fingerprint) const;
  /// Returns the age below which this node has every receipt that it, or a replica that it replaced, was handed.
  std::uint64_t remembered_ms(PartitionId partition, const port::View& view) const;
  /// Returns the age below which this process has every receipt that it was handed.
  std::uint64_t cached_ms(Instant now) const { return static_cast<std::uint64_t>((now - complete_since_) / 1ms); }

 private:
  void mark_incomplete(Step& step);
  void evict_oldest();
  /// Sends the offloaded receipts to the nodes that gain a partition of this one, in each stage of a ring change.
  void hand_to_fetchers(Step& step);
  void load_offloaded(const std::string& name, BytesView page, Instant now);

  struct Cached {
    wire::AtomicReceipt receipt;
    Instant arrived;
  };
  struct Page {
    Instant arrived;
    bool holds_data{};
  };

  std::map<std::uint64_t, Cached> receipts_;
  std::deque<std::pair<Instant, std::uint64_t>> arrivals_;
  std::set<std::string> records_;
  std::map<std::uint64_t, Page> offloaded_;  ///< the stored ones, by number
  std::map<NodeId, Epoch> handed_to_;
  std::uint64_t last_page_{};
  std::uint64_t stored_since_ms_{};  ///< the records were complete from then until the start
  Instant complete_since_;           ///< and the memory is from then on
  Instant last_unfinished_;
  bool marked_{};
  std::set<PartitionId> fetching_;
  std::map<PartitionId, Instant> gained_;
};

}  // namespace starling::atomic
