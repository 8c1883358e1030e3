#pragma once

#include <cstdint>
#include <optional>

#include "redis/elements.hpp"
#include "redis/program.hpp"

namespace starling::redis {

/// The lifetime that a write gives a key.
struct Expiry {
  enum class Kind : std::uint8_t { bucket_default, keep, never, after, at };
  Kind kind{};
  std::int64_t ms{};  ///< a duration for `after`, a Unix time for `at`
};

/// A key as a program found it, with the changes that its commands have made since.
class Entry {
 public:
  Entry(const ProgramInput& input, Workspace& work);

  bool exists() const { return type_.has_value(); }
  std::optional<ValueType> type() const { return type_; }
  /// Returns the stored form, which is empty for an absent key.
  BytesView value();
  std::size_t value_bytes() const;
  /// Returns the time left for `after`, the deadline for `at`, and nothing if the key never expires.
  std::optional<std::int64_t> expires(Expiry::Kind form) const;

  /// Both keep the deadline, and create an absent key with the bucket's default.
  void assign(ValueType type, Bytes stored);
  Bytes& modify_string(std::size_t zero_padded_to = 0);
  /// Returns no elements for an absent key, and null for a malformed value. end_command() takes over their changes.
  Elements* elements(ValueType type);
  /// Creates a collection that has got its first element, and deletes one that has lost its last.
  void end_command();
  /// Removes the key if the time has passed.
  void set_expiry(Expiry expiry);
  void remove();

  /// Returns a copy, whose assignment undoes later changes.
  Entry snapshot() const;
  void move_changes_to(ProgramOutput& output);

 private:
  void mark_written(ValueType type);
  void drop_value();

  const ProgramInput* input_;
  Workspace* work_;
  std::optional<ValueType> type_;
  /// The value is in the last of these three that is set.
  BytesView stored_;
  std::optional<Bytes> owned_;
  std::optional<Elements> elements_;
  std::uint64_t deadline_{};
  bool changed_{};
  bool needs_time_{};
};

}  // namespace starling::redis
