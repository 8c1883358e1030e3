#include "gateway/atomic.hpp"

#include <charconv>

#include <fmt/format.h>

#include "base/request_name.hpp"
#include "gateway/describe.hpp"
#include "wire/msgpack_reader.hpp"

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

}  // namespace

op::Atomic read_atomic(Arguments& arguments, wire::AtomicOperation::Kind kind) {
  using Kind = wire::AtomicOperation::Kind;
  op::Atomic action{arguments.key(arguments.positional(0), ring::Key::make_atomic), {.kind = kind}};
  wire::AtomicOperation& operation = action.operation;
  if (kind == Kind::put) operation.value = arguments.value(arguments.positional(1));
  if (kind == Kind::add) operation.addend = arguments.integer(arguments.positional(1), "the number to add");
  operation.if_version = arguments.natural_option("if_version", integer_max);
  operation.ttl_ms = arguments.ttl_ms();
  operation.keep_ttl = arguments.flag("keep_ttl");
  operation.version_min = arguments.number("version_min", 0, integer_max, 0);
  operation.request_id = arguments.request_id();
  if (operation.request_id == request_of_words(""))
    arguments.fail(ErrorCode::invalid, "request_id is empty: give each write its own, or omit it");
  if (kind == Kind::get) return action;
  read_session(wire::Reader(arguments.option("request_id")).bytes(), operation);
  operation.retry_age_ms = arguments.natural_option("retry_age_ms", ring::ttl_ms_max);
  operation.queue_ms = arguments.number("queue_ms", 1, wire::atomic_queue_ms_max, 0);
  operation.receipts = arguments.bytes_option("receipts").value_or(Bytes());
  if (operation.receipts.size() > wire::atomic_value_bytes_max)
    arguments.fail(ErrorCode::invalid, "receipts has more than 1 MiB: send it as atomic.scan_all returned it");
  operation.if_value = !arguments.option("if_value").empty();
  if (operation.if_value) operation.value = arguments.value(arguments.option("if_value"));
  operation.expires = arguments.deadline();
  if (arguments.flag("if_absent")) {
    if (operation.if_version.value_or(0) != 0)
      arguments.fail(ErrorCode::invalid, "if_absent and if_version exclude each other: send one of them");
    operation.if_version = 0;
  }
  return action;
}

Result<> check_queueing(const wire::AtomicOperation& operation) {
  if (operation.queue_ms == 0) return {};
  if (operation.if_version != 0U)
    return fail(ErrorCode::invalid,
                "only a put that needs an absent key can wait in its queue: add if_absent, or over HTTP "
                "If-None-Match: *");
  if (operation.value.size() <= wire::atomic_queued_bytes_max) return {};
  return fail(ErrorCode::invalid, fmt::format("the value has {} bytes; at most {} can wait in a queue",
                                              operation.value.size(), wire::atomic_queued_bytes_max));
}

Result<std::int64_t> counter_of(const port::AtomicReply& reply) {
  std::int64_t counter{};
  const char* end = reply.value.data() + reply.value.size();
  if (reply.applied && std::from_chars(reply.value.data(), end, counter).ptr == end) return counter;
  return fail(ErrorCode::invalid,
              "the key's value is not a decimal integer, or the sum would not fit in 64 bits: nothing was added");
}

void pack_atomic(wire::Packer& packer, const Method& method, const port::AtomicReply& reply,
                 std::string_view other_kind) {
  if (method.name == "atomic.delete" && (reply.applied || !reply.found()))
    return fields_with_other_kind(packer, 1, other_kind).boolean("applied", reply.applied);
  const bool conditional = method.options.contains("if_version");
  const bool shows_ttl = reply.ttl_ms != 0 && !(conditional && reply.applied);
  Fields fields = fields_with_other_kind(packer, (reply.applied ? 2 : 3 + conditional) + shows_ttl, other_kind);
  if (conditional) fields.boolean("applied", reply.applied);
  if (!reply.applied) {
    fields.boolean("found", reply.found());
    reply.found() ? fields.bytes("value", reply.value) : void(packer.pack("value").pack_nil());
  } else if (!conditional) {
    packer.pack("value").pack_int64(counter_of(reply).value());
  }
  fields.natural("version", reply.version);
  if (shows_ttl) fields.natural("ttl_ms", reply.ttl_ms);
}

}  // namespace starling::gateway
