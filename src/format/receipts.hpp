#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/byte_stream.hpp"

namespace starling::format {

/// Stands for the present until the cluster's time is known. It is later than any time.
inline constexpr std::uint64_t undated = std::uint64_t{1} << 55;

/// The fingerprint and the session of a list's marker.
inline constexpr std::uint64_t marker_id = 2;
/// The list of sessions is trimmed to this length. A stored list of more than twice as many is malformed.
inline constexpr std::size_t receipt_sessions_max = 4096;

/// The outcome of an applied write, with which its retries are answered: a completion record of RIFL (Lee et al. 2015).
struct Receipt {
  std::uint64_t fingerprint{};  ///< of the request id, the key and the operation
  std::uint64_t version{};
  Bytes reply{};  ///< what the operation returns, such as the counter after an add
  std::uint64_t session{};
  std::uint64_t sequence{};
  std::uint64_t applied_ms{undated};  ///< at the latest
  friend bool operator==(const Receipt&, const Receipt&) = default;
};

/// The receipts of one key. They are part of its register, so they are chosen and copied with the value.
struct Receipts {
  struct List {
    std::vector<Receipt> entries{};
    std::uint64_t forgotten_ms{};  ///< writes up to this time may lack their receipt

    /// Returns the entry that says which receipts have moved to the acceptors' caches (atomic/offload.hpp), or null.
    const Receipt* marker() const;
    friend bool operator==(const List&, const List&) = default;
  };
  // Two lists, so that on a hot key other request ids cannot evict the sessions.
  List sessions{};  ///< the last write of each
  List others{};
  std::uint64_t since_ms{undated};  ///< earlier writes may have their receipts in atomic::RetiredReceipts instead

  bool empty() const { return sessions.entries.empty() && others.entries.empty(); }
  std::size_t size() const { return sessions.entries.size() + others.entries.size(); }
  /// Returns null if there is none.
  const Receipt* find(std::uint64_t fingerprint) const;
  /// Returns the number of the session's last applied write, or 0.
  std::uint64_t last_sequence(std::uint64_t session) const;
  /// Returns the time of the last write, at the latest.
  std::uint64_t last_write_ms() const;

  /// The last TIME of a Redis script that changed the key, in microseconds, or 0. It is kept as the number of a
  /// reserved session, so it has a place in the stored form and lasts for the retry window.
  std::uint64_t script_time_us() const;
  void set_script_time(std::uint64_t time_us);

  /// Adds the receipt. Of a session, only the one with the highest sequence number stays.
  void add(Receipt receipt);
  /// Adds the receipts of a backup. A time that either side has forgotten stays forgotten.
  void merge(Receipts saved);

  friend bool operator==(const Receipts&, const Receipts&) = default;
};

/// Returns the form in registers and backups.
Bytes encode(const Receipts& receipts);
Receipts read_receipts(ByteReader& in);
std::optional<Receipts> decode_receipts(BytesView bytes);

}  // namespace starling::format
