#include "runtime/process/descriptors.hpp"

#include <doctest/doctest.h>

using namespace starling::runtime;

TEST_CASE("clients leave descriptors to peers and the disk, however few there are") {
  CHECK(descriptors_for_clients(16) == 8);
  CHECK(descriptors_for_clients(128) == 64);
  CHECK(descriptors_for_clients(1024) == 768);
  CHECK(descriptors_for_clients(1'000'000) == 997'952);
  CHECK(descriptors_max() > 0);
}

TEST_CASE("the log takes half of the descriptors that clients leave") {
  CHECK(descriptors_for_log(128, 10'000) == 32);
  CHECK(descriptors_for_log(1024, 10'000) == 128);
  CHECK(descriptors_for_log(524'288, 10'000) == 257'144);
}
