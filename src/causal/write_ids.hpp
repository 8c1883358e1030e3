#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>

#include "base/byte_stream.hpp"
#include "base/bytes.hpp"
#include "base/request_name.hpp"

namespace starling::causal {

/// A short list of single-use request ids, in the form in which it is stored and sent. Two ids need no allocation.
class WriteIds {
 public:
  static constexpr std::size_t id_bytes = 7;  ///< the highest byte is the same in all of them
  static constexpr std::size_t size_max = 16;

  WriteIds() = default;
  /// Takes the result of bytes().
  explicit WriteIds(BytesView bytes) : bytes_(bytes) {}
  static bool is_valid(BytesView bytes) { return bytes.size() % id_bytes == 0 && bytes.size() <= size_max * id_bytes; }

  /// Ignores an id that is not single-use, and all beyond `size_max`.
  void add(std::uint64_t request) {
    if (!names_single_write(request) || size() == size_max || contains(request)) return;
    const std::uint64_t stored = little_endian(request);
    bytes_.append(reinterpret_cast<const char*>(&stored), id_bytes);
  }

  bool contains(std::uint64_t request) const {
    for (std::size_t index = 0; index < size(); ++index)
      if ((*this)[index] == request) return true;
    return false;
  }
  std::uint64_t operator[](std::size_t index) const {
    std::uint64_t stored = 0;
    std::memcpy(&stored, bytes_.data() + index * id_bytes, id_bytes);
    return little_endian(stored) | (single_write >> 8 * id_bytes << 8 * id_bytes);
  }
  std::size_t size() const { return bytes_.size() / id_bytes; }
  bool empty() const { return bytes_.empty(); }
  BytesView bytes() const { return bytes_; }

  friend bool operator==(const WriteIds&, const WriteIds&) = default;

 private:
  Bytes bytes_;
};

}  // namespace starling::causal
