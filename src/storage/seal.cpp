#include "storage/seal.hpp"

#include <array>
#include <bit>
#include <cstring>

#include "base/hash.hpp"

namespace starling::storage {

namespace {

using Checksum = std::array<char, 4>;

Checksum checksum_of(BytesView bytes, std::uint64_t place) {
  // The place is multiplied, so that bits which differ high up reach the half that is kept.
  const std::uint64_t hash = hash64(bytes) ^ (place * 0x9e37'79b9'7f4a'7c15ULL);
  return std::bit_cast<std::array<Checksum, 2>>(little_endian(hash))[1];
}

}  // namespace

void seal(Bytes& bytes, std::uint64_t place, std::size_t from) {
  const Checksum checksum = checksum_of(BytesView(bytes).substr(from), place);
  bytes.append(checksum.data(), checksum.size());
}

std::optional<BytesView> unseal(BytesView sealed, std::uint64_t place) {
  if (sealed.size() < sizeof(Checksum)) return std::nullopt;
  const BytesView bytes = sealed.substr(0, sealed.size() - sizeof(Checksum));
  const Checksum checksum = checksum_of(bytes, place);
  if (std::memcmp(&sealed[bytes.size()], checksum.data(), checksum.size()) != 0) return std::nullopt;
  return bytes;
}

}  // namespace starling::storage
