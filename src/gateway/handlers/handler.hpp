#pragma once

#include <span>

#include "format/msgpack_packer.hpp"
#include "gateway/handlers/arguments.hpp"

namespace starling::gateway {

/// Translates between one row of the method table and an operation.
struct Handler {
  const Method& method;
  /// Makes the action from checked arguments, and may adjust the shared options. After an error both are discarded.
  Action (*decode)(Arguments&, Options&);
  /// Packs a result that does not have the usual shape of its reply (answer.cpp).
  void (*pack)(wire::Packer&, const Call&, const Outcome&){};
  /// Fails if a reply, although no failure, has no result for this method.
  Result<> (*check)(const Outcome&){};
};

using HandlerFamily = std::span<const Handler>();
HandlerFamily plain_handlers, atomic_handlers, item_handlers, large_handlers, backup_handlers, node_handlers,
    change_handlers, user_handlers, feed_handlers, bucket_handlers, link_handlers;

const Handler& handler_of(const Method& method);

// Decoders that several families use.

template <class Op>
Action decode_as(Arguments&, Options&) {
  return Op{};
}

template <class Request>
Action decode_direct(Arguments&, Options&) {
  return op::Direct{Request{}};
}

template <bool atomic, bool every_bucket>
Action decode_scan(Arguments& arguments, Options&) {
  const BytesView prefix = arguments.bytes(protocol::prefix);
  arguments.key(prefix.empty() ? "any" : prefix);  // bucket and prefix are valid if some key could have them
  return op::Scan{.bucket = Bytes(every_bucket ? port::every_bucket : arguments.bytes(protocol::bucket)),
                  .prefix = Bytes(prefix),
                  .cursor = Bytes(arguments.bytes(protocol::cursor)),
                  .limit = static_cast<std::uint32_t>(arguments.number(protocol::limit)),
                  .atomic = atomic,
                  .receipts = arguments.flag(protocol::with_receipts)};
}

/// Returns the version that a write expects: 0 for an absent key.
inline std::optional<std::uint64_t> read_condition(const Arguments& arguments) {
  return arguments.flag(protocol::if_absent) ? 0 : arguments.optional<std::uint64_t>(protocol::if_version);
}

/// Returns a put with the value, context, type and deadline of the arguments.
op::Put read_put(Arguments& arguments, ring::Key key);

}  // namespace starling::gateway
