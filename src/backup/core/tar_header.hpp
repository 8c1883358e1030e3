#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// The header of a regular file in a POSIX tar archive (ustar). The content follows it, padded to whole blocks, and two
/// blocks of zeros end the archive.
namespace starling::backup {

inline constexpr std::size_t tar_block_bytes = 512;

struct TarEntry {
  std::string name;  ///< up to 100 bytes
  std::uint64_t bytes{};
  friend bool operator==(const TarEntry&, const TarEntry&) = default;
};

/// Returns the header of a file with mode 0600. `time` is in seconds since 1970.
std::string encode_tar_header(const TarEntry& entry, std::uint64_t time);
/// Returns nothing unless the block is a header with a correct checksum.
std::optional<TarEntry> decode_tar_header(std::string_view block);
/// Returns the number of zeros that follow a content of this length.
constexpr std::size_t tar_padding(std::uint64_t bytes) { return -bytes % tar_block_bytes; }

}  // namespace starling::backup
