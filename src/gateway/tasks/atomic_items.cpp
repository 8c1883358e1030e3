#include "gateway/tasks/atomic_items.hpp"

#include <fmt/format.h>

#include "base/ensure.hpp"
#include "gateway/guard/guard.hpp"
#include "gateway/tasks/requests.hpp"
#include "port/version_context.hpp"

namespace starling::gateway {
namespace {

using RegisterOperation = wire::AtomicOperation;

std::unexpected<Error> not_for_atomic_items(std::string_view what) {
  return fail(ErrorCode::invalid, fmt::format("the bucket's items are atomic, so they have no {}: omit it", what));
}

/// Returns the part that a put and a touch have in common.
Result<port::AtomicRequest> register_write(Task& task, RegisterOperation::Kind kind, const auto& write) {
  if (ring::may_exceed_majority(write.w)) return not_for_atomic_items("other write level than a majority");
  RegisterOperation operation{
      .kind = kind, .ttl_ms = write.ttl_ms, .request_id = write.request_id, .retry_age_ms = write.retry_age_ms};
  operation.adjacent_ids_ms = task.call().options.adjacent_ids_ms;
  add_delay(operation, write.delay_ms);
  return port::AtomicRequest{write.key.atomic_item(), std::move(operation), write.timeout};
}

Result<port::AtomicRequest> register_request(Task&, const port::GetRequest& get) {
  if (get.trace) return not_for_atomic_items("trace");
  return port::AtomicRequest{get.key.atomic_item(), {}, get.timeout};
}

Result<port::AtomicRequest> register_request(Task& task, const port::TouchRequest& touch) {
  return register_write(task, RegisterOperation::Kind::touch, touch);
}

Result<port::AtomicRequest> register_request(Task& task, const port::PutRequest& put) {
  if (put.sloppy || put.trace) return not_for_atomic_items(put.sloppy ? "sloppy write" : "trace");
  // HTTP libraries name a type by themselves.
  if (!format::large::type_in(put.value).empty() && task.guard().via() == Caller::Via::msgpack)
    return not_for_atomic_items("content type");
  auto request =
      register_write(task, put.tombstone ? RegisterOperation::Kind::remove : RegisterOperation::Kind::put, put);
  if (!request) return request;
  request->operation.value = format::large::value_in(put.value);
  request->operation.expires = put.expires;
  if (!put.context || put.context->empty()) return request;
  // The register compares the version, so the write replaces only the value that its client has read.
  request->operation.if_version = port::version_in(*put.context, request->key.token);
  if (!request->operation.if_version)
    return fail(ErrorCode::bad_context, "the context is not from a read of this item");
  return request;
}

port::GetReply read_reply(Token item, port::AtomicReply state) {
  port::GetReply reply{.values = {}, .context = port::version_context(item, state.version), .version = state.version};
  if (state.found()) reply.values.push_back(format::large::wrap({std::move(state.value), {}}));
  if (state.ttl_ms != 0) reply.ttls_ms = {state.ttl_ms};
  return reply;
}

/// As with plain items, a write that a delete has not seen survives it, and the reply then has no context.
port::PutReply write_reply(Token item, const port::AtomicReply& state) {
  return {.siblings = state.found() ? 1U : 0U,
          .context = state.applied || !state.found() ? port::version_context(item, state.version) : Bytes(),
          .unchanged = !state.applied,
          .version = state.version};
}

void send_to_register(Task& task, Result<port::AtomicRequest> request, Then<port::ClientReply&&> then) {
  // Through the core, because a continuation must not run inside the call that names it.
  if (!request)
    return task.send(Purpose::client, port::InfoRequest{},
                     [error = request.error(), then](port::ClientReply&&) { then(port::Failure{error}); });
  auto translate = [item = request->key.token, kind = request->operation.kind,
                    then = std::move(then)](port::ClientReply&& reply) {
    auto* state = std::get_if<port::AtomicReply>(&reply);
    if (state == nullptr) return then(std::move(reply));
    if (kind == RegisterOperation::Kind::get) return then(read_reply(item, std::move(*state)));
    if (kind != RegisterOperation::Kind::put || state->applied) return then(write_reply(item, *state));
    // A register keeps no sibling, so a put that was not applied must not be acknowledged.
    then(port::Failure{{ErrorCode::bad_context, "the atomic item has changed since it was read: read it again"}});
  };
  task.send(Purpose::client, *std::move(request), std::move(translate));
}

}  // namespace

bool send_to_atomic_item(Task& task, port::ClientRequest& request, Then<port::ClientReply&&>& then) {
  const auto send = [&](const auto* plain) {
    // A restore names the keys as they are stored.
    if (plain == nullptr || !is_atomic_item(task.gateway(), plain->key) ||
        task.call().method->permission == Permission::backup)
      return false;
    send_to_register(task, register_request(task, *plain), std::move(then));
    return true;
  };
  return send(std::get_if<port::GetRequest>(&request)) || send(std::get_if<port::PutRequest>(&request)) ||
         send(std::get_if<port::TouchRequest>(&request));
}

void wrap_atomic_items(port::ScanReply& page) {
  for (port::ScanReply::Item& item : page.items)
    if (item.version != 0 && !item.context.empty())
      for (Bytes& value : item.values) value = format::large::wrap({std::move(value), {}});
}

void write_on_condition(Task& task, op::Put put) {
  ensure(put.precondition || put.if_version, "a conditional write has a condition");
  const bool returns_state = !put.precondition;
  const Result<std::uint64_t> version = returns_state ? put.if_version.value() : put.precondition->expected_version();
  if (!version) return task.fail(version.error());
  auto request = register_request(task, put_request(task.gateway(), std::move(put), task.options()));
  if (!request) return task.fail(request.error());
  if (std::exchange(request->operation.if_version, *version).value_or(*version) != *version)
    return task.fail({ErrorCode::invalid, "the context and the condition name different versions: send one of them"});
  auto finish = [&task, returns_state, expected = *version, item = request->key.token](port::ClientReply&& reply) {
    const auto* state = std::get_if<port::AtomicReply>(&reply);
    if (state == nullptr || returns_state) return task.finish_with(std::move(reply));
    if (state->applied || state->version == expected) return task.finish(write_reply(item, *state));
    const std::string fault =
        state->found() ? fmt::format("the item has version {}", state->version) : "there is no such item";
    task.finish(Conflict{{ErrorCode::invalid, fault + ": nothing was written"}, {}, read_reply(item, *state)});
  };
  task.send(Purpose::client, *std::move(request), std::move(finish));
}

}  // namespace starling::gateway
