#include <fmt/format.h>

#include "gateway/handlers/handler.hpp"
#include "gateway/results/cluster.hpp"
#include "gateway/results/packer.hpp"
#include "protocol/results/cluster.hpp"

namespace starling::gateway {
namespace {

void pack_pong(wire::Packer& packer, const Call&, const Outcome&) { packer.pack("pong"); }

Action decode_hello(Arguments& arguments, Options& options) {
  if (arguments.has(protocol::errors))
    options.errors = arguments.bytes(protocol::errors) == "map" ? ErrorShape::map : ErrorShape::string;
  op::Hello hello{.client = Bytes(arguments.bytes(protocol::client_name))};
  if (arguments.has(protocol::token)) hello.login = hash_token(arguments.bytes(protocol::token));
  return hello;
}

void pack_greeting(wire::Packer& packer, const Call& call, const Outcome& reply) {
  pack_hello(packer, std::get<port::InfoReply>(reply), call.subject);
}

Action decode_init(Arguments& arguments, Options&) {
  port::InitRequest init;
  init.expected_nodes = arguments.optional<std::uint32_t>(protocol::expected_nodes);
  for (const BytesView peer : arguments.items(protocol::peers)) {
    const BytesView text = arguments.read_bytes(peer, {.noun = "a peer address"});
    if (const auto address = parse_address(text))
      init.peers.push_back(*address);
    else
      arguments.fail(ErrorCode::invalid,
                     fmt::format("{} is no peer address: write IP:PORT, as in 127.0.0.1:4702", gateway::quoted(text)));
  }
  return op::Direct{std::move(init)};
}

Action decode_repair_now(Arguments& arguments, Options&) {
  port::RepairNowRequest now;
  if (const auto partition = arguments.optional<std::uint16_t>(protocol::partition))
    now.partition = PartitionId{*partition};
  return op::Direct{now};
}

void pack_reclaimed(wire::Packer& packer, const Call&, const Outcome& reply) {
  pack_as(packer, results::Reclaimed(), std::get<Done>(reply));
}

Action decode_erase(Arguments&, Options&) { return op::Direct{port::RepairNowRequest{.reclaim = true, .erase = true}}; }

void pack_erasure_ordered(wire::Packer& packer, const Call&, const Outcome& reply) {
  pack_as(packer, results::ErasureOrdered(), std::get<port::RepairNowReply>(reply));
}

void pack_erasure(wire::Packer& packer, const Call&, const Outcome& reply) {
  pack_as(packer, results::Erasure(), std::get<port::StatusReply>(reply).erasure);
}

Action decode_ready(Arguments&, Options&) { return op::Direct{port::StatusRequest{.ask_members = false}}; }

}  // namespace

std::span<const Handler> node_handlers() {
  static constexpr Handler handlers[]{
      {protocol::method("ping"), decode_as<op::Ping>, pack_pong},
      {protocol::method("hello"), decode_hello, pack_greeting},
      {protocol::method("cluster.members"), decode_direct<port::MembersRequest>},
      {protocol::method("cluster.ring"), decode_direct<port::RingRequest>},
      {protocol::method("cluster.http_members"), decode_direct<port::RingRequest>},
      {protocol::method("cluster.status"), decode_direct<port::StatusRequest>},
      {protocol::method("node.info"), decode_direct<port::InfoRequest>},
      {protocol::method("node.stats"), decode_direct<port::StatsRequest>},
      {protocol::method("repair.status"), decode_direct<port::RepairStatusRequest>},
      {protocol::method("cluster.init"), decode_init},
      {protocol::method("repair.now"), decode_repair_now},
      {protocol::method("cluster.reclaim"), decode_as<op::Reclaim>, pack_reclaimed},
      {protocol::method("cluster.erase"), decode_erase, pack_erasure_ordered},
      {protocol::method("cluster.erasure"), decode_direct<port::StatusRequest>, pack_erasure},
      {protocol::method("node.health"), decode_as<op::Ping>},
      {protocol::method("node.ready"), decode_ready},
      {protocol::method("node.home"), decode_ready},
      {protocol::method("node.metrics"), decode_as<op::Metrics>},
      {protocol::method("node.documents"), decode_as<op::Ping>},
  };
  return handlers;
}

}  // namespace starling::gateway
