#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "history_scene.hpp"

namespace starling::sim {

using Values = std::multiset<Bytes>;
inline constexpr QuorumLevel one_replica{QuorumLevel::Kind::one};
inline constexpr QuorumLevel all_replicas{QuorumLevel::Kind::all};

/// A cluster with one partition and one key, and the calls that tests of expiry and overwrite make.
struct ExpiryScene : HistoryScene {
  explicit ExpiryScene(std::size_t hosts = 3, node::Config node = unhealing_node())
      : HistoryScene(300, hosts, std::move(node)) {}

  template <class Reply>
  Reply ask(HostIndex host, port::ClientRequest request) {
    auto reply = world.ask(host, std::move(request));
    REQUIRE(reply);
    const auto* failure = std::get_if<port::Failure>(&*reply);
    REQUIRE_MESSAGE(std::holds_alternative<Reply>(*reply), (failure ? failure->error.message : std::string("done")));
    return std::get<Reply>(*std::move(reply));
  }
  Error refusal(HostIndex host, port::ClientRequest request) {
    return ask<port::Failure>(host, std::move(request)).error;
  }

  port::PutReply write(HostIndex host, port::PutRequest put) {
    put.key = key;
    return ask<port::PutReply>(host, std::move(put));
  }
  /// Writes while the other nodes are down, so that the write is concurrent with all that `host` has not seen.
  void write_alone(HostIndex host, port::PutRequest put) {
    for (HostIndex other = 0; other < world.hosts(); ++other)
      if (other != host) world.host(other).kill();
    start(host);
    put.w = one_replica;
    write(host, std::move(put));
  }
  bool touch(HostIndex host, std::uint64_t ttl_ms) {
    return ask<port::PutReply>(host, port::TouchRequest{.key = key, .ttl_ms = ttl_ms}).siblings > 0;
  }
  port::GetReply read(HostIndex host, QuorumLevel r = {}) {
    return ask<port::GetReply>(host, port::GetRequest{.key = key, .r = r});
  }
  Values values(HostIndex host, QuorumLevel r = {}) {
    const auto found = read(host, r).values;
    return {found.begin(), found.end()};
  }
  causal::Object row(HostIndex host) {
    return std::get<storage::GetAnswer>(world.host(host).disk().look(storage::Get{{0}, key}).value()).object;
  }
  Bytes saved_state() { return ask<port::BackupReply>(0, port::BackupGetRequest{key}).items.at(0).states.at(0); }

  void start(HostIndex host) {
    world.host(host).start();
    REQUIRE(world.run_until([&] { return world.host(host).ready(); }, 30s));
    world.run_for(100ms);
  }
  void heal() {
    world.heal();
    REQUIRE(all_well(30s));
    world.run_for(1s);
  }

  /// Returns a violation of `rule` unless a read shows exactly these values.
  std::vector<Violation> demand(const char* rule, HostIndex host, const Values& expected) {
    const Values found = values(host);
    if (found == expected) return {};
    return {{rule, fmt::format("a read shows {} instead of {}", found, expected)}};
  }

  ring::Key key = ring::Key::make("bucket", "key").value();
};

}  // namespace starling::sim
