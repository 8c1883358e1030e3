#pragma once

#include <concepts>
#include <cstdint>
#include <cstring>
#include <optional>
#include <utility>

#include <msgpack.hpp>

#include "base/bytes.hpp"
#include "format/msgpack_cursor.hpp"

namespace starling::wire {

/// A growing byte string to pack into: it appends, whatever is there already.
class BytesSink {
 public:
  /// `omitted`: a large value that may be left out instead of copied. The caller then sends it at gap().
  explicit BytesSink(Bytes& out, BytesView omitted = {}) : out_(out), omitted_(omitted) {}
  std::optional<std::size_t> gap() const { return gap_; }

  std::size_t spare() const { return out_.capacity() - out_.size(); }

  /// Calls `write_to` with a Cursor that has space for `most` bytes, and keeps the bytes up to the cursor it returns.
  void append(std::size_t most, const auto& write_to) {
    if (most > spare()) [[unlikely]]
      grow(most);
    const std::size_t before = out_.size();
    if (before + most > out_.capacity()) std::unreachable();  // keeps a second way to grow out of every caller
    out_.resize_and_overwrite(before + most, [&](char* data, std::size_t) {
      return static_cast<std::size_t>(write_to(Cursor{data + before}).at - data);
    });
  }

  [[gnu::noinline]] void write(const char* data, std::size_t size) {
    if (size > spare() && data == omitted_.data() && size == omitted_.size() && !gap_)
      gap_ = out_.size();
    else
      append(size, [&](Cursor to) { return to.raw({data, size}); });
  }

 private:
  [[gnu::noinline]] void grow(std::size_t more) {
    constexpr std::size_t following = 256;  // the fields behind a large value must not move it
    out_.reserve(out_.size() + more + (more > following ? following : 0));
  }

  Bytes& out_;
  BytesView omitted_;
  std::optional<std::size_t> gap_;
};

/// Appends one value after the other. The common kinds go through a Cursor, and all others through msgpack-c.
class Packer {
 public:
  explicit Packer(BytesSink& sink) : sink_(sink) {}

  Packer& pack_nil() { return head<&Cursor::nil>(); }
  Packer& pack_uint64(std::uint64_t number) { return head<&Cursor::natural>(number); }
  Packer& pack_uint32(std::uint32_t number) { return pack(number); }
  Packer& pack_int64(std::int64_t number) { return pack(number); }
  Packer& pack_double(double number) { return pack(number); }
  Packer& pack_array(std::uint32_t items) { return head<&Cursor::array>(items); }
  Packer& pack_map(std::uint32_t entries) { return head<&Cursor::map>(entries); }

  template <class T>
  Packer& pack(const T& value) {
    if constexpr (std::same_as<T, bool>)
      head<&Cursor::boolean>(value);
    else if constexpr (std::unsigned_integral<T>)
      pack_uint64(value);
    else
      msgpack::pack(sink_, value);
    return *this;
  }

  friend void pack_bin(Packer& packer, BytesView bytes);
  friend void pack_str(Packer& packer, BytesView text);

 private:
  template <auto write_head, class... Number>
  [[gnu::noinline, gnu::flatten]] Packer& head(Number... number) {
    sink_.append(Cursor::head_bytes_max, [=](Cursor to) { return (to.*write_head)(number...); });
    return *this;
  }

  template <auto write_head>
  [[gnu::noinline, gnu::flatten]] void string(BytesView bytes) {
    const std::size_t most = Cursor::head_bytes_max + bytes.size();
    if (most > sink_.spare()) [[unlikely]]
      return head<write_head>(bytes.size()).sink_.write(bytes.data(), bytes.size());
    sink_.append(most, [=](Cursor to) { return (to.*write_head)(bytes.size()).raw(bytes); });
  }

  BytesSink& sink_;
};

inline void pack_bin(Packer& packer, BytesView bytes) { packer.string<&Cursor::bin_head>(bytes); }
inline void pack_str(Packer& packer, BytesView text) { packer.string<&Cursor::str_head>(text); }

}  // namespace starling::wire
