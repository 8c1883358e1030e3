#include "gateway/handlers/atomic.hpp"

#include <fmt/format.h>

#include <charconv>

#include "base/request_name.hpp"
#include "gateway/results/keys.hpp"

namespace starling::gateway {

namespace {

/// Sets session and sequence if the id is "starling-session:NAME:NUMBER". Any other text is an ordinary id.
void read_session(BytesView id, wire::AtomicOperation& operation) {
  if (!id.starts_with(session_id_prefix)) return;
  id.remove_prefix(session_id_prefix.size());
  const std::size_t colon = id.find(':');
  if (colon == 0 || colon == BytesView::npos) return;
  const BytesView number = id.substr(colon + 1);
  std::uint64_t sequence{};
  const auto [end, error] = std::from_chars(number.begin(), number.end(), sequence);
  if (error != std::errc() || end != number.end() || number.starts_with('0')) return;
  operation.session = request_of_words(id.substr(0, colon));
  operation.sequence = sequence;
}

ValueType read_value_type(Arguments& arguments) {
  if (!arguments.has(protocol::atomic_type)) return ValueType::string;
  const auto type = value_type_named(arguments.bytes(protocol::atomic_type));
  if (!type) arguments.fail(ErrorCode::invalid, "type must be string, hash, set, zset or list");
  return type.value_or(ValueType::string);
}

/// The code is not `unsupported`, from which a backup of 0.4.0 concludes that there are no atomic keys.
std::unexpected<Error> refuse_collection(std::string_view key, ValueType type) {
  return fail(ErrorCode::invalid,
              fmt::format("{} holds a Redis {}, which this program would take for a string: use a newer kvcli or "
                          "library, whose hello has the option 'types'",
                          key, name_of(type)));
}

void read_atomic_write(Arguments& arguments, const Options& options, wire::AtomicOperation& operation) {
  operation.if_value = arguments.has(protocol::if_value);
  operation.value = arguments.bytes(operation.if_value ? protocol::if_value : protocol::atomic_value);
  operation.addend = static_cast<std::int64_t>(arguments.number(protocol::addend));
  operation.if_version = read_condition(arguments);
  operation.ttl_ms = options.ttl_ms;
  operation.keep_ttl = arguments.flag(protocol::keep_ttl);
  operation.version_min = arguments.number(protocol::version_min);
  operation.expires = arguments.number(protocol::expires_ms);
  operation.retry_age_ms = options.retry_age_ms;
  operation.queue_ms = arguments.number(protocol::queue_ms);
  operation.receipts = arguments.bytes(protocol::receipts);
  operation.type = read_value_type(arguments);
  read_session(arguments.bytes(protocol::request_id), operation);
}

template <wire::AtomicOperation::Kind kind>
Action decode_atomic(Arguments& arguments, Options& options) {
  Action action(std::in_place_type<op::Atomic>);
  op::Atomic& atomic = std::get<op::Atomic>(action);
  wire::AtomicOperation& operation = atomic.operation;
  operation.kind = kind;
  operation.request_id = options.request_id;
  if (kind != wire::AtomicOperation::Kind::get) read_atomic_write(arguments, options, operation);
  if (operation.request_id == request_of_words(""))
    arguments.fail(ErrorCode::invalid, "request_id is empty: give each write its own, or omit it");
  atomic.key = arguments.key(arguments.bytes(protocol::key), ring::Key::make_atomic);
  atomic.watched_version = arguments.optional<std::uint64_t>(protocol::version);
  return action;
}

Action decode_saved_state_get(Arguments& arguments, Options& options) {
  Action action = decode_atomic<wire::AtomicOperation::Kind::get>(arguments, options);
  std::get<op::Atomic>(action).operation.wants_receipts = true;
  return action;
}

Result<> check_added(const Outcome& reply) {
  const auto counter = counter_of(std::get<port::AtomicReply>(reply));
  return counter ? Result<>() : std::unexpected(counter.error());
}

struct CounterView {
  const port::AtomicReply& reply;
  std::int64_t sum{};
};

/// Packs an add that has passed check_added().
void pack_added(wire::Packer& packer, const Call&, const Outcome& outcome) {
  const auto& reply = std::get<port::AtomicReply>(outcome);
  pack_as(packer, results::Counter(), CounterView{reply, counter_of(reply).value()});
}

void pack_deleted(wire::Packer& packer, const Call& call, const Outcome& outcome) {
  pack_atomic_deleted(packer, call, std::get<port::AtomicReply>(outcome));
}

}  // namespace

std::span<const Handler> atomic_handlers() {
  using AtomicKind = wire::AtomicOperation::Kind;
  static constexpr Handler handlers[]{
      {protocol::method("atomic.get"), decode_atomic<AtomicKind::get>},
      {protocol::method("atomic.put"), decode_atomic<AtomicKind::put>},
      {protocol::method("atomic.add"), decode_atomic<AtomicKind::add>, pack_added, check_added},
      {protocol::method("atomic.delete"), decode_atomic<AtomicKind::remove>, pack_deleted},
      {protocol::method("atomic.watch"), decode_atomic<AtomicKind::get>},
      {protocol::method("atomic.scan"), decode_scan<true, false>},
      {protocol::method("atomic.scan_all"), decode_scan<true, true>},
      {protocol::method("backup.atomic_get"), decode_saved_state_get},
      {protocol::method("backup.atomic_delete"), decode_atomic<AtomicKind::remove>, pack_deleted},
      {protocol::method("backup.atomic_put"), decode_atomic<AtomicKind::put>},
  };
  return handlers;
}

Result<std::int64_t> counter_of(const port::AtomicReply& reply) {
  std::int64_t counter{};
  const char* end = reply.value.data() + reply.value.size();
  if (reply.applied && std::from_chars(reply.value.data(), end, counter).ptr == end) return counter;
  if (reply.type != ValueType::string)
    return fail(ErrorCode::invalid,
                fmt::format("the key holds a Redis {}, not a counter: nothing was added", name_of(reply.type)));
  return fail(ErrorCode::invalid,
              "the key's value is not a decimal integer, or the sum would not fit in 64 bits: nothing was added");
}

Result<> check_types_known(const Call& call, const Outcome& outcome) {
  if (call.options.knows_types || call.options.keys_only) return {};
  const auto* state = std::get_if<port::AtomicReply>(&outcome);
  if (state != nullptr && shows_collection(*state)) return refuse_collection("the atomic key", state->type);
  const auto* page = std::get_if<port::ScanReply>(&outcome);
  if (page == nullptr) return {};
  for (const port::ScanReply::Item& item : page->items) {
    if (item.type == ValueType::string) continue;
    const BytesView key = call.method->has(protocol::bucket) ? BytesView(item.key) : ring::split_names(item.key).key;
    return refuse_collection("the atomic key " + gateway::quoted(key), item.type);
  }
  return {};
}

}  // namespace starling::gateway
