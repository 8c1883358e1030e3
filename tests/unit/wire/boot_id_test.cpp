#include "wire/boot_id.hpp"

#include <doctest/doctest.h>

#include "wire/codec.hpp"

using namespace starling;
using namespace starling::wire;

TEST_CASE("a boot id query survives its encoding, and no other datagram is taken for one") {
  const BootIdQuery call{.asks = true,
                         .cluster = {1},
                         .speaker = {2},
                         .node = {3},
                         .question = 4,
                         .life = {{5}, 6},
                         .state = MemberState::dead,
                         .peer = *parse_address("10.1.2.3:4702")};
  const Bytes bytes = encode(call);
  CHECK(decode_boot_id_query(bytes) == call);
  CHECK_FALSE(decode_datagram(bytes));
  CHECK_FALSE(decode_boot_id_query(encode(Datagram{.body = Ping{1, {}}})));
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    Bytes damaged = bytes;
    damaged[at] ^= 4;
    CHECK_FALSE(decode_boot_id_query(damaged));
    CHECK_FALSE(decode_boot_id_query(bytes.substr(0, at)));
  }
}

TEST_CASE("an answer about a boot is no larger than the question") {
  CHECK(encode(BootIdQuery{.asks = true}).size() == encode(BootIdQuery{.life = {{~0ULL}, ~0ULL}}).size());
}
