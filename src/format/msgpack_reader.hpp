#pragma once

#include <cstdint>
#include <limits>

#include "base/bytes.hpp"
#include "format/msgpack_head.hpp"

namespace starling::wire {

/// A cursor over MessagePack bytes that another program made: the caller asks for what must come
/// next, and gets it or a harmless default (0, false, empty). The first disappointment sticks, so a
/// decoder reads field after field and looks at ok() once, at the end. Views point into the bytes.
///
/// Starling does not read with msgpack-c: both its protocols know what must come next,
/// so a tree of objects (and the zone that holds it, and the exceptions on the way there) would be
/// built only to be taken apart; and nothing here can take memory, whatever the bytes claim.
class Reader {
 public:
  explicit Reader(BytesView bytes) : rest_(bytes) {}

  bool ok() const { return ok_; }
  bool at_end() const { return rest_.empty(); }
  /// All was as expected and nothing is left over.
  bool finished() const { return ok_ && rest_.empty(); }
  BytesView rest() const { return rest_; }

  /// Of the next value; Kind::cut at the end.
  Kind peek() const { return read_head(rest_).kind; }

  std::uint64_t natural(std::uint64_t max = std::numeric_limits<std::uint64_t>::max());
  bool boolean();
  BytesView bytes();
  /// Takes a nil and says so, or leaves what is there.
  bool nil();
  /// Items of an array, entries of a map, which then come one by one. Never more than the
  /// remaining bytes could hold.
  std::size_t array();
  std::size_t map();
  /// One whole value of any kind: its bytes.
  BytesView skip();

  /// What the caller saw is not what it expected.
  void fail() {
    ok_ = false;
    rest_ = {};
  }

 private:
  /// Steps over the head of a value of this kind, and returns its number. The `count` markers from `first` on are
  /// whole heads, and stand for the numbers from 0.
  template <Kind kind, unsigned first, unsigned count>
  [[gnu::always_inline]] std::uint64_t take() {
    const unsigned number = rest_.empty() ? count : static_cast<std::uint8_t>(rest_.front()) - first;
    if (number >= count) return take_wide<kind>();
    rest_.remove_prefix(1);
    return number;
  }
  template <Kind kind>
  [[gnu::noinline, gnu::flatten]] std::uint64_t take_wide() {
    const Head head = rest_.empty() ? Head() : detail::read_marked_head(rest_);
    if (head.kind != kind) [[unlikely]] {
      fail();
      return 0;
    }
    rest_.remove_prefix(head.size);
    return head.number;
  }
  std::size_t container(std::uint64_t items, std::size_t bytes_per_item);

  BytesView rest_;
  bool ok_ = true;
};

inline std::uint64_t Reader::natural(std::uint64_t max) {
  const std::uint64_t value = take<Kind::natural, 0x00, 128>();
  if (value <= max) [[likely]]
    return value;
  fail();
  return 0;
}

inline bool Reader::boolean() { return take<Kind::boolean, 0xc2, 2>() != 0; }

inline BytesView Reader::bytes() {
  const std::uint64_t size = take<Kind::bytes, 0xa0, 32>();
  if (size > rest_.size()) [[unlikely]] {
    fail();
    return {};
  }
  const BytesView found(rest_.data(), size);
  rest_.remove_prefix(size);
  return found;
}

inline bool Reader::nil() {
  if (!rest_.starts_with('\xc0')) return false;
  rest_.remove_prefix(1);
  return true;
}

inline std::size_t Reader::container(std::uint64_t items, std::size_t bytes_per_item) {
  if (items <= rest_.size() / bytes_per_item) [[likely]]
    return items;
  fail();
  return 0;
}

inline std::size_t Reader::array() { return container(take<Kind::array, 0x90, 16>(), 1); }
inline std::size_t Reader::map() { return container(take<Kind::map, 0x80, 16>(), 2); }

}  // namespace starling::wire
