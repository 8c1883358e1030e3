#pragma once

#include <cstdint>
#include <vector>

#include "base/byte_stream.hpp"
#include "base/cluster_time.hpp"

namespace starling::atomic {

/// A receipt is kept at least so long, also of a deleted key, unless its list overflows.
inline constexpr std::uint64_t retry_window_ms = 60'000;
/// The same for a write without a session, while its key exists.
inline constexpr std::uint64_t request_id_window_ms = 600'000;
/// So many receipts of each list are kept at any age.
inline constexpr std::size_t receipts_kept = 16;
/// Stands for the present until the cluster's time is known. It is later than any time.
inline constexpr std::uint64_t undated = std::uint64_t{1} << 55;

/// The fingerprint and the session of a list's marker.
inline constexpr std::uint64_t marker_id = 2;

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

    /// Returns the entry that says which receipts have moved to the acceptors' caches (offload.hpp), or null.
    const Receipt* marker() const;
    friend bool operator==(const List&, const List&) = default;
  };
  // Two lists, so that on a hot key other request ids cannot evict the sessions.
  List sessions{};  ///< the last write of each
  List others{};
  std::uint64_t since_ms{undated};  ///< earlier writes may have their receipts in RetiredReceipts instead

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

  void add(Receipt receipt);
  void merge(Receipts saved);
  /// Lowers all times to the present, if that is known.
  void date(const ClusterTime& time, std::uint64_t set_back_ms = 0);
  /// Forgets the oldest receipts of a list that is too long, and those whose window has ended by `now_ms`.
  void trim(std::uint64_t now_ms);

  friend bool operator==(const Receipts&, const Receipts&) = default;
};

/// Returns a date of the past unchanged. Moves one in the future back by `set_back_ms`, and at least to the present.
/// `time.latest` must be known.
std::uint64_t corrected(std::uint64_t date_ms, const ClusterTime& time, std::uint64_t set_back_ms);

/// Returns the form in registers and backups.
Bytes encode(const Receipts& receipts);
Receipts read_receipts(ByteReader& in);
std::optional<Receipts> decode_receipts(BytesView bytes);

}  // namespace starling::atomic
