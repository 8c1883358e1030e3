#pragma once

#include "base/byte_stream.hpp"

namespace starling::backup {

/// Stands in for the records of an encrypted file, which the host that takes a backup cannot read back.
struct FileSummary {
  std::uint64_t keys{};
  std::uint64_t deleted{};
  std::uint64_t atomic{};
  std::uint64_t unreadable{};
  /// Of the plain keys' tokens and dots. A dot identifies a write, so equal digests mean equal values, and yet no
  /// guessed value can be tested against one.
  std::uint64_t digest{};

  static constexpr std::size_t bytes = 40;
  Bytes encode() const {
    ByteWriter out(bytes);
    for (const std::uint64_t field : {keys, deleted, atomic, unreadable, digest}) out.fixed64(field);
    return std::move(out).take();
  }
  static FileSummary decode(BytesView note) {
    ByteReader in(note);
    return {in.fixed64(), in.fixed64(), in.fixed64(), in.fixed64(), in.fixed64()};
  }
};

}  // namespace starling::backup
