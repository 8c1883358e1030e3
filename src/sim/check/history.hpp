#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/time.hpp"
#include "causal/object.hpp"
#include "sim/check/adds.hpp"
#include "sim/check/exemptions.hpp"
#include "sim/model/links.hpp"

namespace starling::sim {

/// Names an operation: its place in the history.
using OpId = std::size_t;

/// Later than any run, with room to add a TTL.
inline constexpr Instant unbounded{Duration::max() / 2};

enum class Outcome : std::uint8_t { pending, done, refused, in_doubt };

/// One time that an operation was asked of a node.
struct Attempt {
  HostIndex host{};
  Instant began;
  Instant ended;
  Outcome outcome{};
  std::string words;               ///< of a failure
  std::optional<ErrorCode> error;  ///< that the node named
  bool hung_up{};                  ///< its client meant to wait for less than a round trip
  std::size_t pages{};             ///< of a scan; each was a request of its own
};

/// The host of an attempt whose node a client library chose.
inline constexpr HostIndex any_host = ~HostIndex{};

/// Returns done if one attempt was, and refused only if all were.
Outcome outcome_of(const std::vector<Attempt>& attempts);

/// What one client wanted once, and what it was told. A put is also the name of its value. A write
/// that failed may be tried again, with the same request id.
struct Op {
  enum class Kind : std::uint8_t { get, put, remove, touch };
  enum class Strength : std::uint8_t { one, majority, all };
  /// A backup and a healed replica also hold the values that have expired or lost to an overwrite.
  enum class Reader : std::uint8_t { client, backup, replica };
  /// The requests on a range of a collection (query.hpp).
  enum class Ranged : std::uint8_t { none, query, count, watch, remove };
  using Outcome = sim::Outcome;

  Kind kind{};
  std::size_t client{};
  std::size_t key{};
  Strength strength{};
  bool sloppy{};          ///< of a write: others may stand in for replicas
  bool stood_in{};        ///< some did, where it was acknowledged
  std::set<OpId> covers;  ///< of a write: the puts that its context covers, as far as the client has read them
  bool unread{};          ///< of a delete: without a context; the node read for it, and the client knows not what
  Adds adds;              ///< of a put to a counter: all the adds that its value holds, its own among them
  std::size_t bytes{};    ///< of a put: its value is at least so long
  std::optional<Duration> patience;  ///< the time-out that its client asked for
  Instant began;
  Instant ended;
  Outcome outcome{};  ///< done if one attempt was; refused only if all were
  std::vector<Attempt> attempts;
  std::set<OpId> values;        ///< of a get: the puts whose values it returned
  std::vector<Bytes> phantoms;  ///< of a get: values that nobody wrote there
  bool reissued{};              ///< of a put: under a dot that a rolled back directory had issued before (Ledger)
  bool repeats{};               ///< of a get: it returned a value twice
  bool empty_context{};         ///< of a get: it came without one
  std::string words;            ///< of the last failure
  bool replace{};               ///< of a put: the last write wins
  std::optional<Duration> ttl{};  ///< of a put or a touch; unset: never expires
  bool found{};                 ///< of a touch
  Reader reader{};              ///< of a get
  bool scanned{};               ///< of a get: it is one key of a scan
  std::optional<Instant> delivered{};       ///< of a write with stand-ins: none of them kept the key then
  std::optional<Exemption> unrecognised{};  ///< of a write: why replicas may take a late attempt for a new write
  Ranged ranged{};  ///< of a get: it only records the times and outcome of a request on the collection of `key`
  bool hedged{};    ///< of a put: a node has retried it at a second replica (Ledger)
  SiteIndex site{};

  bool is_write() const { return kind != Kind::get; }
  /// Returns whether it replaces all that the node finds: an overwrite, or a delete without a context.
  bool replaces_all() const { return replace || unread; }
  /// Several attempts may have left a value each, of which a reader is shown one.
  bool may_be_twice() const { return copies_max() > 1; }
  /// Returns how many values its attempts can have left.
  std::size_t copies_max() const;
};

std::size_t quorum_of(Op::Strength strength, std::size_t replicas);

/// Everything that the clients of a world saw; all that the checker is told of the run.
struct History {
  std::vector<Op> ops;

  static Bytes key_name(std::size_t key);
  static std::optional<std::size_t> key_of(BytesView name);
  /// The bytes that a put writes: different for each, not all of one length; a counter's tell its adds.
  Bytes value_of(OpId put) const;
  /// The put that wrote these bytes to this key.
  std::optional<OpId> writer_of(std::size_t key, BytesView value) const;
  /// Adds a value to those that a get returned, or to its phantoms.
  void record_value(Op& read, const Bytes& value) const;
  /// Adds all values of a stored state. The attempts of one put count once.
  void record_values(Op& read, const causal::Object& state) const;
  /// Returns the keys that any operation names.
  std::set<std::size_t> keys() const;
};

}  // namespace starling::sim
