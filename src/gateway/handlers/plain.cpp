#include "format/msgpack_reader.hpp"
#include "gateway/handlers/decode.hpp"
#include "gateway/handlers/handler.hpp"
#include "gateway/results/keys.hpp"

namespace starling::gateway {
namespace {

const Option& value_option(const Arguments& arguments) {
  return arguments.has(protocol::collection) ? protocol::item_value : protocol::value;
}

Action decode_get(Arguments& arguments, Options&) { return op::Get{arguments.key()}; }

Action decode_put(Arguments& arguments, Options&) { return read_put(arguments, arguments.key()); }

Action decode_delete(Arguments& arguments, Options&) {
  return op::Put{.key = arguments.key(),
                 .context = arguments.optional<Bytes>(protocol::context),
                 .tombstone = true,
                 .if_version = read_condition(arguments)};
}

Action decode_touch(Arguments& arguments, Options&) {
  return op::Touch{arguments.key(), arguments.number(protocol::ttl_ms)};
}

void pack_touched(wire::Packer& packer, const Call& call, const Outcome& reply) {
  pack_as(packer, results::Touched(), WrittenView{std::get<port::PutReply>(reply), call.other_kind});
}

Action decode_exists(Arguments& arguments, Options& options) {
  options.large = true;
  options.reports_other_kind = false;
  return op::Get{arguments.key()};
}

void pack_exists(wire::Packer& packer, const Call&, const Outcome& reply) {
  packer.pack(!std::get<port::GetReply>(reply).values.empty());
}

Action decode_mget(Arguments& arguments, Options&) {
  op::Batch batch;
  const std::vector<BytesView> keys = arguments.items(protocol::keys);
  batch.items.reserve(keys.size());
  for (const BytesView key : keys)
    batch.items.emplace_back(op::Get{arguments.key(arguments.read_bytes(key, protocol::key))});
  return batch;
}

Action decode_mput(Arguments& arguments, Options& options) {
  op::Batch batch;
  const std::vector<BytesView> items = arguments.items(protocol::items);
  batch.items.reserve(items.size());
  for (const BytesView item : items) {
    const auto parts = arguments.read_items(item, {.max = 3, .noun = "an item [key, value, context?]"});
    if (parts.size() < 2) {
      const std::string method = arguments.has(protocol::collection) ? "item.mput" : "kv.mput";
      arguments.fail(ErrorCode::malformed, "an item of " + method + " is [key, value, context?]");
      break;
    }
    op::Put put{.key = arguments.key(arguments.read_bytes(parts[0], protocol::key)),
                .value = Bytes(arguments.read_bytes(parts[1], value_option(arguments)))};
    if (parts.size() == 3 && !wire::Reader(parts[2]).nil())
      put.context = arguments.read_bytes(parts[2], protocol::context);
    if (put.context && options.replace == true) arguments.fail(ErrorCode::invalid, std::string(replace_with_context));
    batch.items.emplace_back(std::move(put));
  }
  return batch;
}

}  // namespace

op::Put read_put(Arguments& arguments, ring::Key key) {
  const BytesView type = arguments.bytes(protocol::content_type);
  if (!format::large::is_valid_type(type))
    arguments.fail(ErrorCode::invalid, "content_type must have at most 32 KiB and no control characters");
  const bool key_is_item = ring::is_item(key.kind);
  return {.key = std::move(key),
          .value = Bytes(arguments.bytes(value_option(arguments))),
          .context = arguments.optional<Bytes>(protocol::context),
          .content_type = Bytes(type),
          .expires = arguments.number(protocol::expires_ms),
          .if_version = key_is_item ? read_condition(arguments) : std::nullopt};
}

std::span<const Handler> plain_handlers() {
  static constexpr Handler handlers[]{
      {protocol::method("kv.get"), decode_get},
      {protocol::method("kv.put"), decode_put},
      {protocol::method("kv.delete"), decode_delete},
      {protocol::method("kv.touch"), decode_touch, pack_touched},
      {protocol::method("kv.exists"), decode_exists, pack_exists},
      {protocol::method("kv.mget"), decode_mget},
      {protocol::method("kv.mput"), decode_mput},
      {protocol::method("kv.mdelete"), decode_as<op::Batch>},
      {protocol::method("kv.scan"), decode_scan<false, false>},
      {protocol::method("kv.scan_all"), decode_scan<false, true>},
      {protocol::method("item.get"), decode_get},
      {protocol::method("item.put"), decode_put},
      {protocol::method("item.delete"), decode_delete},
      {protocol::method("item.touch"), decode_touch, pack_touched},
      {protocol::method("item.mput"), decode_mput},
  };
  return handlers;
}

}  // namespace starling::gateway
