#include "port/asker.hpp"

#include <doctest/doctest.h>

#include "base/slot_table.hpp"

namespace starling::port_tests {

using port::Room;

TEST_CASE("the number of a request tells which module has asked") {
  for (const Room room : {Room::handoff, Room::repair, Room::transfer})
    for (const std::uint64_t random : {std::uint64_t{0}, std::uint64_t{1} << 63, ~std::uint64_t{0}}) {
      const std::uint64_t first = port::first_request(room, random);
      CHECK(port::asker_of({first}) == room);
      CHECK(port::asker_of({first + (std::uint64_t{1} << 54)}) == room);
    }
}

TEST_CASE("the numbers of a slot table are the coordinator's") {
  for (const std::uint64_t random : {std::uint64_t{0}, std::uint64_t{1} << 63, ~std::uint64_t{0}}) {
    SlotTable<int> requests(random);
    CHECK(port::asker_of({requests.insert(1)}) == Room::coordinator);
    CHECK(port::asker_of({requests.insert(2)}) == Room::coordinator);
  }
}

}  // namespace starling::port_tests
