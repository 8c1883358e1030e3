#pragma once

#include <cstddef>
#include <cstdint>

#include "causal/object.hpp"

/// A key whose siblings are too large together for one message between nodes.
namespace starling::causal {

/// As many of the first siblings as have `bytes_max` bytes together, but at least one, with a context that covers none
/// of the others: an earlier state of the key. It can be joined with any other, and a write over what was read of it
/// replaces nothing else.
Object first_part(Object object, std::size_t bytes_max);

/// Says of a sibling that it comes without its value, because the receiver has that already.
inline constexpr std::uint32_t value_left_out = 1U << 31;
/// Whether each sibling of `part` without its value is in `stored`, or was replaced there: only then can they be
/// joined.
bool can_follow(const Object& part, const Object& stored, const Seen& seen);

/// Cuts an object into parts that a replica joins one after the other. Each names the siblings before it and brings
/// further ones, so a replica that has taken the last part has the whole object.
class Parts {
 public:
  /// The first `taken` siblings have got there before.
  Parts(Object object, std::size_t bytes_max, std::size_t taken = 0);

  bool done() const { return next_ == object_.siblings.size(); }
  /// Siblings in the parts so far.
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

}  // namespace starling::causal
