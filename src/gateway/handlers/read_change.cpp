#include <fmt/format.h>

#include <array>

#include "base/node_name.hpp"
#include "gateway/handlers/handler.hpp"

namespace starling::gateway {

namespace {

using Kind = port::ChangeRequest::Kind;

/// Longer than any name, id or address.
constexpr std::size_t name_bytes_max = 255;

port::NodeName read_node(Arguments& arguments, BytesView words) {
  if (words.empty() || words.size() > name_bytes_max)
    arguments.fail(ErrorCode::invalid, fmt::format("a node is named by 1 to {} bytes: its name, its id, or the "
                                                   "host:port of its peer address",
                                                   name_bytes_max));
  port::NodeName name{.words = std::string(words), .address = {}};
  if (const auto address = parse_address(words)) name.address = *address;
  return name;
}

std::vector<port::NodeName> read_nodes(Arguments& arguments, const Option& option) {
  std::vector<port::NodeName> nodes;
  for (const BytesView node : arguments.items(option))
    for (const BytesView line : split_node_lines(arguments.read_bytes(node, {.noun = "a node"})))
      nodes.push_back(read_node(arguments, line));
  if (nodes.empty() && arguments.has(option)) arguments.fail(ErrorCode::invalid, "name at least one node");
  return nodes;
}

/// What every change may say of itself.
port::ChangeRequest read_change(Arguments& arguments, const Options& options, Kind kind,
                                const Option& nodes = protocol::nodes) {
  return {.kind = kind,
          .nodes = read_nodes(arguments, nodes),
          .dry_run = arguments.flag(protocol::dry_run),
          .force = kind == Kind::remove && arguments.flag(protocol::force),
          .timeout = options.timeout,
          .allow_skew = arguments.flag(protocol::allow_skew),
          .skip_checks = arguments.flag(protocol::skip_checks),
          .replicas = static_cast<std::uint32_t>(arguments.number(protocol::replica_count))};
}

template <Kind kind>
Action decode_change(Arguments& arguments, Options& options) {
  return op::Direct{read_change(arguments, options, kind)};
}

Action decode_replace(Arguments& arguments, Options& options) {
  auto request = read_change(arguments, options, Kind::replace);
  for (const Option* node : {&protocol::old_node, &protocol::new_node})
    request.nodes.push_back(read_node(arguments, arguments.bytes(*node)));
  return op::Direct{std::move(request)};
}

Action decode_reconcile(Arguments& arguments, Options& options) {
  auto request = read_change(arguments, options, Kind::reconcile);
  request.init = arguments.flag(protocol::may_init);
  request.keep_surplus = arguments.flag(protocol::keep_surplus);
  request.installation = arguments.bytes(protocol::installation);
  return op::Direct{std::move(request)};
}

Action decode_can_stop(Arguments& arguments, Options&) {
  return op::Direct{
      port::CanStopRequest{read_nodes(arguments, protocol::nodes), arguments.flag(protocol::allow_outage)}};
}

/// A forced removal of nobody.
Action decode_recover(Arguments& arguments, Options& options) {
  auto request = read_change(arguments, options, Kind::remove);
  request.force = true;
  return op::Direct{std::move(request)};
}

/// A dry run of the change that its options name; of a rebalance if they name none.
Action decode_plan(Arguments& arguments, Options& options) {
  constexpr std::array planned{
      std::pair{&protocol::plan_join, Kind::join}, std::pair{&protocol::plan_leave, Kind::leave},
      std::pair{&protocol::plan_remove, Kind::remove}, std::pair{&protocol::plan_replace, Kind::replace}};
  auto request = read_change(arguments, options, Kind::rebalance);
  for (const auto& [option, kind] : planned) {
    if (!arguments.has(*option)) continue;
    if (request.kind != Kind::rebalance)
      arguments.fail(ErrorCode::invalid, "plan one of join, leave, remove and replace at a time");
    request = read_change(arguments, options, kind, *option);
  }
  if (request.kind == Kind::replace && request.nodes.size() != 2)
    arguments.fail(ErrorCode::invalid, "replace names two nodes: the old one, then the new one");
  request.dry_run = true;
  return op::Direct{std::move(request)};
}

}  // namespace

std::span<const Handler> change_handlers() {
  static constexpr Handler handlers[]{
      {protocol::method("cluster.join"), decode_change<Kind::join>},
      {protocol::method("cluster.leave"), decode_change<Kind::leave>},
      {protocol::method("cluster.remove"), decode_change<Kind::remove>},
      {protocol::method("cluster.relabel"), decode_change<Kind::relabel>},
      {protocol::method("cluster.regroup"), decode_change<Kind::regroup>},
      {protocol::method("cluster.replicas"), decode_change<Kind::replicas>},
      {protocol::method("cluster.reconcile"), decode_reconcile},
      {protocol::method("cluster.can_stop"), decode_can_stop},
      {protocol::method("cluster.abort"), decode_change<Kind::abort>},
      {protocol::method("cluster.replace"), decode_replace},
      {protocol::method("cluster.recover"), decode_recover},
      {protocol::method("cluster.plan"), decode_plan},
  };
  return handlers;
}

}  // namespace starling::gateway
