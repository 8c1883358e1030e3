#pragma once

#include <doctest/doctest.h>

#include "fake_node.hpp"
#include "starling/client.hpp"

/// What fake nodes are asked and answer in the tests of clients.
namespace starling::client {

inline std::optional<FakeNode::Reply> one_sibling(std::string_view, wire::Reader) {
  return FakeNode::result([](wire::Packer& packer) {
    packer.pack_map(1);
    wire::pack_str(packer, "siblings");
    packer.pack(1);
  });
}

inline std::optional<FakeNode::Reply> echo_key_as_value(std::string_view, wire::Reader params) {
  params.array();
  BytesView key = params.bytes();
  return FakeNode::result([key](wire::Packer& packer) {
    packer.pack_map(2);
    wire::pack_str(packer, "values");
    packer.pack_array(1);
    wire::pack_bin(packer, key);
    wire::pack_str(packer, "context");
    wire::pack_bin(packer, "seen");
  });
}

/// Where nothing is to be late, not on a busy machine either.
const api::ClientOptions unhurried{.timeout = std::chrono::seconds(60), .attempt_timeout = std::chrono::seconds(60)};

inline api::Client client_of(std::vector<std::string> nodes, api::ClientOptions options = unhurried) {
  options.nodes = std::move(nodes);
  auto client = api::Client::open(std::move(options));
  REQUIRE(client);
  return *std::move(client);
}

void wait_until(auto condition) {
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (!condition()) {
    REQUIRE(std::chrono::steady_clock::now() < give_up);
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
}

/// Has `use` read the value of an option, if it is there.
void with_option(wire::Reader params, std::string_view name, auto use) {
  for (std::size_t items = params.array(); items > 1; --items) params.skip();
  for (std::size_t entries = params.map(); entries > 0; --entries) {
    if (params.bytes() == name)
      use(params);
    else
      params.skip();
  }
}

inline std::uint64_t number_of(std::string_view option, wire::Reader params) {
  std::uint64_t number = 0;
  with_option(params, option, [&](wire::Reader& value) { number = value.natural(); });
  return number;
}
inline std::uint64_t request_id_of(wire::Reader params) { return number_of("request_id", params); }

}  // namespace starling::client
