// The methods of collections that cover many items. Those that name sort keys share the handlers of plain keys.

#include <fmt/format.h>

#include "gateway/handlers/handler.hpp"
#include "gateway/results/keys.hpp"

namespace starling::gateway {
namespace {

ring::ItemRange read_item_range(Arguments& arguments) {
  arguments.key("k");  // bucket and collection are valid if some item could have them
  for (const Option* bound : {&protocol::prefix, &protocol::range_start, &protocol::range_end})
    if (const std::size_t bytes = arguments.bytes(*bound).size(); bytes > ring::key_bytes_max)
      arguments.fail(ErrorCode::invalid,
                     fmt::format("{} has {} bytes; at most {} are allowed", bound->name, bytes, ring::key_bytes_max));
  const BytesView start = arguments.bytes(protocol::range_start);
  const BytesView end = arguments.bytes(protocol::range_end);
  if (arguments.has(protocol::range_end) && end.empty())
    arguments.fail(ErrorCode::invalid, "end is empty: give a sort key, or omit it for no upper bound");
  if (!end.empty() && start > end)
    arguments.fail(ErrorCode::invalid,
                   fmt::format("start {} is above end {}: start is the lower bound, also with reverse",
                               gateway::quoted(start), gateway::quoted(end)));
  if (arguments.error()) return {};

  ring::ItemRange range{
      ring::collection_prefix(arguments.bytes(protocol::bucket), arguments.bytes(protocol::collection)), Bytes(start),
      Bytes(end), arguments.flag(protocol::reverse)};
  range.keep_prefix(arguments.bytes(protocol::prefix));
  if (range.empty()) range.start = range.end;  // a prefix outside the bounds would cross them
  return range;
}

template <op::Query::Shows shows>
Action decode_query(Arguments& arguments, Options& options) {
  return op::Query{.range = read_item_range(arguments),
                   .cursor = Bytes(arguments.bytes(protocol::cursor)),
                   .limit = static_cast<std::uint32_t>(arguments.number(protocol::limit)),
                   .shows = shows,
                   .packs = true,
                   .contexts = !options.keys_only || options.versions};
}

Action decode_delete_range(Arguments& arguments, Options&) {
  for (const Option* bound : {&protocol::prefix, &protocol::range_start})  // as from an unset variable
    if (arguments.has(*bound) && arguments.bytes(*bound).empty())
      arguments.fail(ErrorCode::invalid, fmt::format("{} is empty: give a value, or omit it", bound->name));
  return op::DeleteRange{read_item_range(arguments), Bytes(arguments.bytes(protocol::cursor))};
}

template <class List>
void pack_range_part(wire::Packer& packer, const Call&, const Outcome& outcome) {
  pack_as(packer, List(), std::get<port::ScanReply>(outcome));
}

void pack_item_changes(wire::Packer& packer, const Call& call, const Outcome& outcome) {
  const auto& reply = std::get<port::ScanReply>(outcome);
  pack_as(packer, results::ItemChanges(), PageView{reply, {reply, call}});
}

Action decode_item_watch(Arguments& arguments, Options&) {
  return op::WatchItems{read_item_range(arguments), Bytes(arguments.bytes(protocol::position)),
                        arguments.flag(protocol::from_now),
                        static_cast<std::uint32_t>(arguments.number(protocol::limit))};
}

template <bool every_bucket>
Action decode_item_scan(Arguments& arguments, Options& options) {
  Action scan = decode_scan<false, every_bucket>(arguments, options);
  std::get<op::Scan>(scan).items = true;
  return scan;
}

Action decode_collections(Arguments& arguments, Options& options) {
  Action scan = decode_item_scan<false>(arguments, options);
  std::get<op::Scan>(scan).collections = options.keys_only = true;
  return scan;
}

}  // namespace

std::span<const Handler> item_handlers() {
  static constexpr Handler handlers[]{
      {protocol::method("item.query"), decode_query<op::Query::Shows::values>},
      {protocol::method("item.count"), decode_query<op::Query::Shows::count>, pack_range_part<results::ItemCount>},
      {protocol::method("item.delete_range"), decode_delete_range, pack_range_part<results::ItemsDeleted>},
      {protocol::method("item.watch"), decode_item_watch, pack_item_changes},
      {protocol::method("item.collections"), decode_collections},
      {protocol::method("item.scan"), decode_item_scan<false>},
      {protocol::method("item.scan_all"), decode_item_scan<true>},
  };
  return handlers;
}

}  // namespace starling::gateway
