#include "backup/core/tar_header.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "base/ensure.hpp"

namespace starling::backup {
namespace {

struct TarField {
  std::size_t offset, bytes;
};
constexpr TarField tar_name{0, 100}, tar_mode{100, 8}, tar_user{108, 8}, tar_group{116, 8}, tar_size{124, 12},
    tar_time{136, 12}, tar_checksum{148, 8}, tar_type{156, 1}, tar_magic{257, 6}, tar_version{263, 2};

/// Sums all bytes, with spaces in place of the checksum.
std::uint64_t sum_header(std::string_view block) {
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < block.size(); ++i)
    sum += i - tar_checksum.offset < tar_checksum.bytes ? ' ' : static_cast<unsigned char>(block[i]);
  return sum;
}

std::optional<std::uint64_t> read_octal(std::string_view block, TarField field) {
  const std::string_view digits = block.substr(field.offset, field.bytes);
  std::uint64_t number = 0;
  if (std::from_chars(digits.begin(), digits.end(), number, 8).ec != std::errc()) return std::nullopt;
  return number;
}

}  // namespace

std::string encode_tar_header(const TarEntry& entry, std::uint64_t time) {
  std::string block(tar_block_bytes, '\0');
  const auto put = [&](TarField field, std::string_view text) {
    ensure(text.size() <= field.bytes, "a value fits its field of the tar header");
    block.replace(field.offset, text.size(), text);
  };
  const auto put_octal = [&](TarField field, std::uint64_t number) {
    put(field, fmt::format("{:0{}o}", number, field.bytes - 1));
  };
  put(tar_name, entry.name);
  put_octal(tar_mode, 0600);
  put_octal(tar_user, 0);
  put_octal(tar_group, 0);
  put_octal(tar_size, entry.bytes);
  put_octal(tar_time, std::min<std::uint64_t>(time, 077'777'777'777));
  put(tar_type, "0");
  put(tar_magic, "ustar");
  put(tar_version, "00");
  put_octal(tar_checksum, sum_header(block));
  return block;
}

std::optional<TarEntry> decode_tar_header(std::string_view block) {
  if (block.size() != tar_block_bytes || read_octal(block, tar_checksum) != sum_header(block)) return std::nullopt;
  const std::string_view name = block.substr(tar_name.offset, tar_name.bytes);
  return read_octal(block, tar_size).transform([&](std::uint64_t bytes) {
    return TarEntry{std::string(name.substr(0, name.find('\0'))), bytes};
  });
}

}  // namespace starling::backup
