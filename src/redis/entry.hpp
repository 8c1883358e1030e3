#pragma once

#include <cstdint>
#include <optional>

#include "wire/atomic_operation.hpp"

namespace starling::redis {

/// The lifetime that a write gives a key.
struct Expiry {
  enum class Kind : std::uint8_t { bucket_default, keep, never, after, at };
  Kind kind{};
  std::int64_t ms{};  ///< a duration for `after`, a Unix time for `at`
};

wire::AtomicOperation put_operation(Bytes value, Expiry expiry);

/// A key as it was read, with the changes that commands have made since.
class Entry {
 public:
  explicit Entry(wire::AtomicResult read);

  const std::optional<Bytes>& value() const { return value_; }
  /// Returns the time left for `after`, the deadline for `at`, and nothing if the key never expires.
  std::optional<std::int64_t> expires(Expiry::Kind form) const;

  /// Returns the value for a change that keeps the deadline. Creates an absent key.
  Bytes& modify();
  /// Removes the key if the time has passed.
  void set_expiry(Expiry expiry);
  void remove();

  /// Returns the operation that stores the changes unless another write came first, or nothing if there are none.
  std::optional<wire::AtomicOperation> take_write();

 private:
  std::uint64_t version_;
  std::int64_t now_ms_;
  std::int64_t ttl_ms_;
  std::int64_t deadline_;
  std::optional<Bytes> value_;
  Expiry expiry_{Expiry::Kind::keep};
  bool changed_{};
};

}  // namespace starling::redis
