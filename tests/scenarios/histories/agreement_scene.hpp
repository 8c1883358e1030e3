#pragma once

#include "expiry_scene.hpp"

namespace starling::sim {

/// A cluster with a replica on every node, whose nodes return to snapshots. Each bucket default is a new ring.
struct AgreementScene : ExpiryScene {
  explicit AgreementScene(std::size_t hosts = 3, wire::Version release = wire::newest_version)
      : ExpiryScene(hosts, node_of(hosts, release)) {
    world.run_for(2s);
    for (HostIndex host = 0; host < hosts; ++host) snapshots.push_back(world.host(host).disk().copy());
  }

  static node::Config node_of(std::size_t hosts, wire::Version release) {
    node::Config node;
    node.partitions = 1;
    node.replicas = std::max<std::uint32_t>(hosts, 3);
    node.speaks = release;
    return node;
  }

  void roll_back(HostIndex index, bool declared = true) {
    Host& host = world.host(index);
    host.kill();
    if (declared) host.disk().announce_restores();
    host.disk().restore(snapshots[index]);
    host.start();
  }
  bool succeeds(HostIndex host, port::ClientRequest request) {
    const auto reply = world.ask(host, std::move(request));
    return reply && !std::holds_alternative<port::Failure>(*reply);
  }
  static port::PolicyRequest setting(Bytes bucket) {
    return {{.kind = ring::PolicyChange::Kind::set_bucket, .bucket = {.bucket = std::move(bucket), .replace = true}}};
  }
  bool change(HostIndex host, Bytes bucket) { return succeeds(host, setting(std::move(bucket))); }
  bool knows(HostIndex host, BytesView bucket) { return world.host(host).policy()->buckets.contains(bucket); }
  bool force(HostIndex host, std::vector<port::NodeName> gone = {}) {
    return succeeds(host, port::ChangeRequest{.kind = Kind::remove, .nodes = std::move(gone), .force = true});
  }
  /// Returns the counter after an increment, or nothing if that fails.
  Bytes count(HostIndex host) {
    const wire::AtomicOperation add{.kind = wire::AtomicOperation::Kind::add, .addend = 1};
    const auto reply = world.ask(host, port::AtomicRequest{ring::Key::make_atomic("", "counter").value(), add}).value();
    const auto* state = std::get_if<port::AtomicReply>(&reply);
    return state != nullptr ? state->value : Bytes();
  }
  std::string problems(HostIndex host) {
    std::string text;
    for (const auto& problem : ask<port::StatusReply>(host, port::StatusRequest{}).problems)
      text += fmt::format("{}: {}\n", problem.what, problem.advice);
    return text;
  }

  /// n0 and n1 agree on a ring. Then n0 stops, n1 returns to its snapshot, and n2 starts.
  void forget_a_change(bool declared = true) {
    world.host(2).kill();
    REQUIRE(change(0, "first"));
    world.host(0).kill();
    roll_back(1, declared);
    world.host(2).start();
    world.run_for(15s);
  }

  std::vector<DirectoryCopy> snapshots;
};

}  // namespace starling::sim
