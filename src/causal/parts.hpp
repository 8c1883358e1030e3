#pragma once

#include <cstddef>
#include <cstdint>

#include "base/error.hpp"
#include "causal/object.hpp"

/// Splits objects that are too large for one peer message. Compressed values count with their original size.
namespace starling::causal {

/// Returns the leading siblings that fit in `bytes_max` (at least one), with a context that covers no others. This is a
/// valid earlier state of the key: it can be joined, and overwriting it replaces nothing unread.
Object first_part(Object object, std::size_t bytes_max);

/// Sibling flag: the value is omitted because the receiver already has it.
inline constexpr std::uint32_t value_left_out = 1U << 31;
/// Returns whether `part` can be joined: every omitted value must be present or superseded in `stored`.
bool can_follow(const Object& part, const Object& stored, const Seen& seen);

/// Splits an object into parts that a replica joins in order. Each lists the earlier siblings and adds further ones, so
/// the last part completes the object.
class Parts {
 public:
  /// Starts after the first `taken` siblings, which the receiver already has.
  Parts(Object object, std::size_t bytes_max, std::size_t taken = 0);

  bool done() const { return next_ == object_.siblings.size(); }
  /// Returns the number of siblings sent so far.
  std::size_t sent() const { return next_; }
  Object next();

 private:
  void leave_out_values(std::size_t end);

  Object object_;
  std::size_t bytes_max_;
  std::size_t next_{};  ///< the first sibling that has not been sent
};

/// Encodes an object as parts of about 8 MiB, at least one. Joined in this order they give the object.
std::vector<Bytes> encode_in_parts(Object object);
/// Undoes that. Fails with `malformed` if a part does not decode.
Result<Object> join_parts(const std::vector<Bytes>& parts);

}  // namespace starling::causal
