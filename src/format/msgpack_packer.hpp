#pragma once

#include <cstdint>
#include <cstring>
#include <optional>

#include <msgpack.hpp>

#include "base/bytes.hpp"
#include "base/ensure.hpp"

namespace starling::wire {

/// Lets msgpack-c pack into a growing byte string: it appends, whatever is there already.
class BytesSink {
 public:
  /// `omitted`: a large value that may be left out instead of copied. The caller then sends it at gap().
  explicit BytesSink(Bytes& out, BytesView omitted = {}) : out_(out), omitted_(omitted) {}
  std::optional<std::size_t> gap() const { return gap_; }

  void write(const char* data, std::size_t size) {
    if (size == 1) return out_.push_back(*data);
    if (size == 0) return;
    if (size > out_.capacity() - out_.size()) [[unlikely]] {
      if (data == omitted_.data() && size == omitted_.size() && !gap_) {
        gap_ = out_.size();
        return;
      }
      grow(size);
    }
    const std::size_t at = out_.size();
    resize_for_overwrite(out_, at + size);
    // msgpack-c has just stored a marker and a number. One load of both would wait until they are in the cache.
    char* to = out_.data() + at;
    *to = *data;
    std::memcpy(to + 1, data + 1, size - 1);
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
using Packer = msgpack::packer<BytesSink>;

inline void pack_bin(Packer& packer, BytesView bytes) {
  ensure(bytes.size() <= UINT32_MAX, "a MessagePack bin has at most 2^32 - 1 bytes");
  packer.pack_bin(static_cast<std::uint32_t>(bytes.size()));
  packer.pack_bin_body(bytes.data(), static_cast<std::uint32_t>(bytes.size()));
}

inline void pack_str(Packer& packer, BytesView text) {
  ensure(text.size() <= UINT32_MAX, "a MessagePack str has at most 2^32 - 1 bytes");
  packer.pack_str(static_cast<std::uint32_t>(text.size()));
  packer.pack_str_body(text.data(), static_cast<std::uint32_t>(text.size()));
}

}  // namespace starling::wire
