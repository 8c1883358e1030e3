#include "base/host_port.hpp"

#include <doctest/doctest.h>

using namespace starling;

TEST_CASE("a host and a port are taken apart, whatever kind of host it is") {
  CHECK(parse_host_port("db-1.example:4702").value() == HostPort{"db-1.example", 4702});
  CHECK(parse_host_port("127.0.0.1:1").value() == HostPort{"127.0.0.1", 1});
  CHECK(parse_host_port("[::1]:65535").value() == HostPort{"::1", 65535});
  for (const char* wrong : {"", ":4702", "db-1", "db-1:", "db-1:x", "db-1:0", "db-1:65536", "::1:4702", "[]:1"})
    CHECK_MESSAGE(!parse_host_port(wrong), wrong);
}

TEST_CASE("host names are told from addresses that are written wrong") {
  for (const char* name : {"localhost", "db-1.example", "db_1", "4.example", "db-1.example."})
    CHECK_MESSAGE(is_host_name(name), name);
  for (const char* none : {"", ".", "a..b", "10.0.0.300", "127.1", "::1", "my host", "caf\xc3\xa9"})
    CHECK_MESSAGE(!is_host_name(none), none);
  CHECK_FALSE(is_host_name(std::string(64, 'a')));
}

TEST_CASE("a list of addresses may have blanks, and hosts without a port") {
  using Addresses = std::vector<std::string>;
  CHECK(starling::split_addresses("db-1, 10.0.0.2 ,[::1],db-4:7,\n", 4701) ==
        Addresses{"db-1:4701", "10.0.0.2:4701", "[::1]:4701", "db-4:7"});
  CHECK(starling::split_addresses("4701,http://db-1,::1", 4701) == Addresses{"4701", "http://db-1", "::1"});
}
