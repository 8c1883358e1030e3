#include "client/atomic_codec.hpp"

#include "base/ensure.hpp"
#include "client/fields.hpp"
#include "client/options_map.hpp"

namespace starling::client {
namespace {

Bytes pack_operation(const api::AtomicOptions& options, const RequestTerms& terms, auto... items) {
  OptionsMap map;
  map.add_bytes("bucket", options.bucket);
  if (options.if_version) map.add_number("if_version", *options.if_version);
  if (options.if_absent) map.add_flag("if_absent");
  map.add_ttl(options.ttl);
  if (options.keep_ttl) map.add_flag("keep_ttl");
  map.add_terms(terms);
  Bytes params = pack_params(map, items...);
  if (options.queue.count() != 0) params = append_option(std::move(params), "queue_ms", options.queue);
  if (options.if_value) params = append_option(std::move(params), "if_value", *options.if_value);
  return params;
}

/// Appends an entry to the map of options, which ends the parameters.
void append_entry(Bytes& params, std::string_view name, auto value) {
  constexpr std::size_t fixmap_entries_max = 15;
  wire::Reader reader(params);
  for (std::size_t items = reader.array(); items > 1; --items) reader.skip();
  char& map_head = params[params.size() - reader.rest().size()];
  const std::size_t entries = reader.map();
  ensure(entries < fixmap_entries_max, "the number of options fits in the map's first byte");
  ++map_head;
  wire::BytesSink sink(params);
  wire::Packer packer(sink);
  wire::pack_str(packer, name);
  pack_item(packer, value);
}

std::int64_t integer_of(wire::Reader& value) {
  const bool negative = value.peek() == wire::Kind::negative;
  return static_cast<std::int64_t>(negative ? wire::read_head(value.skip()).number : value.natural(INT64_MAX));
}

void read_state_field(api::AtomicValue& state, BytesView name, wire::Reader& value) {
  if (name == "value" && !value.nil()) state.value = value.bytes();
  if (name == "version") state.version = value.natural();
  if (name == "ttl_ms") state.ttl = time_to_live(value);
}

api::AtomicItem atomic_item_of(wire::Reader& map) {
  api::AtomicItem item;
  read_fields(map, [&](BytesView name, wire::Reader& value) {
    if (name == "key") item.key = value.bytes();
    if (name == "bucket") item.bucket = value.bytes();
    if (name == "expires_ms") item.expires_ms = deadline_ms(value);
    if (name == "receipts") item.receipts = value.bytes();
    read_state_field(item, name, value);
  });
  return item;
}

}  // namespace

Bytes pack_atomic(std::string_view key, const api::AtomicOptions& options, const RequestTerms& terms) {
  return pack_operation(options, terms, key);
}

Bytes pack_atomic(std::string_view key, std::string_view value, const api::AtomicOptions& options,
                  const RequestTerms& terms) {
  return pack_operation(options, terms, key, value);
}

Bytes pack_atomic(std::string_view key, std::int64_t amount, const api::AtomicOptions& options,
                  const RequestTerms& terms) {
  return pack_operation(options, terms, key, amount);
}

Bytes append_option(Bytes params, std::string_view name, std::chrono::milliseconds time) {
  append_entry(params, name, time.count());
  return params;
}

Bytes append_option(Bytes params, std::string_view name, std::string_view text) {
  append_entry(params, name, text);
  return params;
}

api::Result<api::AtomicValue> decode_atomic_value(wire::Reader result) {
  api::AtomicValue state;
  read_fields(result, [&](BytesView name, wire::Reader& value) { read_state_field(state, name, value); });
  return checked(result, std::move(state));
}

api::Result<api::AtomicWritten> decode_atomic_written(wire::Reader result) {
  api::AtomicWritten written;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    if (name == "applied") written.applied = value.boolean();
    if (name == "other_kind") written.other_kind = true;
    read_state_field(written, name, value);
  });
  return checked(result, std::move(written));
}

api::Result<api::AtomicCount> decode_atomic_count(wire::Reader result) {
  api::AtomicCount count;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    if (name == "value") count.value = integer_of(value);
    if (name == "version") count.version = value.natural();
    if (name == "ttl_ms") count.ttl = time_to_live(value);
  });
  return checked(result, count);
}

api::Result<api::AtomicPage> decode_atomic_page(wire::Reader result) {
  api::AtomicPage page;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    if (name == "items") read_items(value, [&](wire::Reader& item) { page.items.push_back(atomic_item_of(item)); });
    if (name == "cursor") page.cursor = value.bytes();
  });
  return checked(result, std::move(page));
}

}  // namespace starling::client
