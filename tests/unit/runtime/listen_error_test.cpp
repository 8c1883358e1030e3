#include "runtime/net/listen_error.hpp"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "runtime/loop/loop.hpp"

using namespace starling;
using namespace starling::runtime;

TEST_CASE("a node that cannot have its address says what is in the way, and what to do") {
  const Address at = *parse_address("127.0.0.1:4701");
  const std::vector<std::pair<int, std::string>> cases{
      {UV_EADDRINUSE, "`ss -lntup 'sport = :4701'` names it"},
      {UV_EADDRNOTAVAIL, "listen on 0.0.0.0:4701, and name 127.0.0.1:4701 in the [announce] section"},
      {UV_EACCES, "choose a higher one for listen.client"},
      {UV_ENOMEM, "choose another address for listen.client"}};
  for (const auto& [error, expected] : cases) {
    const std::string said = cannot_listen(at, "clients", error).message;
    CHECK_MESSAGE(said.find(expected) != said.npos, said);
  }
}
