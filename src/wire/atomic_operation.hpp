#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/bytes.hpp"
#include "base/value_type.hpp"

/// Operations on atomic keys, as clients request them and nodes forward them.
namespace starling::wire {

inline constexpr std::size_t atomic_value_bytes_max = std::size_t{1024} * 1024;
/// The limit of AtomicOperation::version_min, which leaves as many versions again below 2^53.
inline constexpr std::uint64_t atomic_version_min_max = std::uint64_t{1} << 52;
/// Returns the lowest version that a new key gets at this time.
constexpr std::uint64_t atomic_version_at(std::uint64_t unix_ms) {
  constexpr std::uint64_t versions_per_ms = 256;
  return std::min(unix_ms * versions_per_ms, atomic_version_min_max / 2);
}

/// The limit of AtomicOperation::queue_ms, and of the values that wait with it.
inline constexpr std::uint64_t atomic_queue_ms_max = 60'000;
inline constexpr std::size_t atomic_queued_bytes_max = 256;

struct AtomicOperation {
  /// `touch` gives an existing key a new deadline and version. `program` runs Redis commands (redis/program.hpp), and
  /// `query` those that only read. `prepare` has no result: it runs the first phase of a write that follows soon.
  /// `copy` stores the state that the key has at another site: exactly `version_min`, which is 0 for an absent key. Its
  /// `retry_age_ms` is the time since that state was requested.
  enum class Kind : std::uint8_t { get, put, remove, add, touch, program, query, prepare, copy };  // as they travel

  Kind kind{};
  Bytes value{};  ///< put; or the program
  /// add. A counter is stored as the decimal text of a signed 64-bit integer, and an absent one counts as 0. Any other
  /// value, or an overflow, leaves the operation unapplied.
  std::int64_t addend{};
  /// Applies only to this version. An absent key has version 0.
  std::optional<std::uint64_t> if_version{};
  /// put, touch, and an add that creates the key. 0: never expires. Unset: the bucket's default.
  std::optional<std::uint64_t> ttl_ms{};
  bool keep_ttl{};              ///< put: an existing key keeps its deadline
  std::uint64_t version_min{};  ///< put: the new version is at least this, so that a restore keeps fencing tokens valid
  std::uint64_t request_id{};   ///< 0: none
  std::uint64_t expires{};      ///< put: if not 0, the deadline itself, in place of `ttl_ms`
  /// Set if an earlier attempt may have been applied: the time since the first one was sent.
  std::optional<std::uint64_t> retry_age_ms{};
  /// If not 0, the client sends the writes of this session one at a time, and numbers them in `sequence`. A write thus
  /// acknowledges the earlier ones, and its receipt replaces theirs.
  std::uint64_t session{};
  std::uint64_t sequence{};
  /// A put if absent: while the key has another value, this one waits for so long to become its next. A get: the
  /// key's other operations wait at most so long for a remove of the version that it returns, as RENAME sends one.
  std::uint64_t queue_ms{};
  bool if_value{};        ///< remove: applies only to `value`, and also takes that out of the queue
  bool wants_receipts{};  ///< get: fills AtomicResult::receipts
  Bytes receipts{};       ///< put: those of a backup, to be added to the key's. copy: those of its home
  ValueType type{};       ///< put
  std::uint64_t home{};   ///< copy: ring::Home::stamp() of its source. It never goes to another node
  /// If not 0, a former home may have given this write the request id before or after its own. A receipt for one of
  /// those counts for so long.
  std::uint64_t adjacent_ids_ms{};

  bool removes() const { return kind == Kind::remove || (kind == Kind::copy && version_min == 0); }
  bool may_write() const { return kind != Kind::get && kind != Kind::query && kind != Kind::prepare; }
  /// Returns whether it gives a small value of a known version a new lifetime, as the holder of a lock does.
  bool renews_lease() const {
    return (kind == Kind::put || kind == Kind::touch) && if_version > 0U && ttl_ms > 0U && value.size() <= 256;
  }
  bool has_program() const { return kind == Kind::program || kind == Kind::query; }

  friend bool operator==(const AtomicOperation&, const AtomicOperation&) = default;
};

/// The outcome of an operation, and the key's state directly after it.
struct AtomicResult {
  bool applied{};           ///< the key changed; false for a get, and for a remove of an absent key
  std::uint64_t version{};  ///< 0 if the key is absent; always below 2^53
  Bytes value{};            ///< omitted after an applied put; of a program, its replies
  std::uint64_t ttl_ms{};   ///< the time left; 0: never expires
  std::uint64_t expires{};  ///< the deadline in ms since 1970; 0: never
  std::uint64_t now_ms{};   ///< ClusterTime::earliest when the operation ran
  Bytes receipts{};         ///< encoded, for a backup
  ValueType type{};
  /// Of a query: differs from an earlier one if the key has changed in between, even from absent to absent.
  std::uint64_t stamp{};
  /// Of a query: if not 0, it names the state for a port::EarlierRead. It is never sent to another node.
  std::uint64_t digest{};

  bool found() const { return version != 0; }
  friend bool operator==(const AtomicResult&, const AtomicResult&) = default;
};

}  // namespace starling::wire
