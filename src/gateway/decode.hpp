#pragma once

#include "gateway/atomic.hpp"
#include "gateway/methods.hpp"
#include "gateway/read_change.hpp"
#include "gateway/users.hpp"

namespace starling::gateway {

/// Decodes a MessagePack array of positional parameters and an options map. Fails with `malformed` for a wrong type,
/// and with `invalid` for a value out of bounds.
Result<Operation> decode(const Method& method, BytesView params);

inline constexpr std::string_view replace_with_context =
    "replace overwrites every value, so it takes no context: send one of them";

// The decoders that the method table names. After an error in the arguments their result is discarded.

Action decode_hello(Arguments& arguments);
Action decode_get(Arguments& arguments);
Action decode_put(Arguments& arguments);
Action decode_delete(Arguments& arguments);
Action decode_touch(Arguments& arguments);
Action decode_watch(Arguments& arguments);
Action decode_mget(Arguments& arguments);
Action decode_mput(Arguments& arguments);
Action decode_scan(Arguments& arguments);
Action decode_scan_all(Arguments& arguments);
Action decode_read(Arguments& arguments);
Action decode_upload_begin(Arguments& arguments);
Action decode_upload_write(Arguments& arguments);
Action decode_upload_find(Arguments& arguments);
Action decode_upload_commit(Arguments& arguments);
Action decode_upload_abort(Arguments& arguments);
Action decode_backup_read(Arguments& arguments);
Action decode_backup_write(Arguments& arguments);
Action decode_backup_get(Arguments& arguments);
Action decode_backup_put(Arguments& arguments);
Action decode_uploads_list(Arguments& arguments);
Action decode_uploads_abort(Arguments& arguments);
Action decode_init(Arguments& arguments);
Action decode_repair_now(Arguments& arguments);

template <class Op>
Action decode_as(Arguments&) {
  return Op{};
}

template <wire::AtomicOperation::Kind kind>
Action decode_atomic(Arguments& arguments) {
  return read_atomic(arguments, kind);
}

template <Action (*decode_plain)(Arguments&)>
Action decode_atomic_scan(Arguments& arguments) {
  Action action = decode_plain(arguments);
  std::get<op::Scan>(action).atomic = true;
  return action;
}

template <class Request>
Action decode_direct(Arguments&) {
  return op::Direct{Request{}};
}

inline Action decode_ready(Arguments&) { return op::Direct{port::StatusRequest{.ask_members = false}}; }

template <port::ChangeRequest::Kind kind>
Action decode_change(Arguments& arguments) {
  return op::Direct{read_change_of_nodes(arguments, kind)};
}

template <ring::PolicyChange::Kind kind>
Action decode_policy_change(Arguments& arguments) {
  return op::Direct{read_policy_change(arguments, kind)};
}

template <port::ChangeRequest (*read)(Arguments&)>
Action decode_with(Arguments& arguments) {
  return op::Direct{read(arguments)};
}

}  // namespace starling::gateway
