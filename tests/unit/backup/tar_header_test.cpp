#include "backup/core/tar_header.hpp"

#include <doctest/doctest.h>

namespace starling::backup::test {
namespace {

TEST_CASE("a tar header keeps a name and a length") {
  for (const TarEntry& entry : {TarEntry{"backup.json", 0}, TarEntry{std::string(100, 'n'), 8 << 20}})
    CHECK(decode_tar_header(encode_tar_header(entry, UINT64_MAX)) == entry);
  CHECK(tar_padding(0) == 0);
  CHECK(tar_padding(1) == 511);
  CHECK(tar_padding(1024) == 0);
}

TEST_CASE("a shortened or altered tar header is refused") {
  const std::string header = encode_tar_header({"partition-00001", 1234}, 1'800'000'000);
  CHECK_FALSE(decode_tar_header(header.substr(0, 511)));
  CHECK_FALSE(decode_tar_header(std::string(512, '\0')));
  for (std::size_t at = 0; at < header.size(); ++at) {
    std::string altered = header;
    altered[at] ^= 1;
    if (at != 155) CHECK_FALSE(decode_tar_header(altered));  // that byte only ends the checksum's digits
  }
}

}  // namespace
}  // namespace starling::backup::test
