#include "gateway/handlers/decode.hpp"

#include "gateway/handlers/handler.hpp"

namespace starling::gateway {

namespace {

Options decode_options(const Arguments& arguments) {
  const bool for_write = arguments.has(protocol::for_write);
  return {.r = arguments.level(protocol::r),
          .w = arguments.level(protocol::w),
          .timeout = arguments.optional<std::chrono::milliseconds>(protocol::timeout_ms),
          .request_id = arguments.number(protocol::request_id),
          .sloppy = arguments.flag(protocol::sloppy),
          .trace = arguments.flag(protocol::trace),
          .large = arguments.flag(protocol::large),
          .keys_only = arguments.flag(protocol::keys_only),
          .versions = arguments.flag(protocol::versions),
          .replace = arguments.optional<bool>(protocol::replace),
          .ttl_ms = arguments.optional<std::uint64_t>(protocol::ttl_ms),
          .retry_age_ms = arguments.optional<std::uint64_t>(protocol::retry_age_ms),
          .reports_other_kind = true,
          .other_kind = arguments.flag(protocol::other_kind),
          .for_write = for_write ? std::optional(arguments.level(protocol::for_write)) : std::nullopt,
          .knows_types = arguments.flag(protocol::knows_types)};
}

}  // namespace

const Handler& handler_of(const Method& method) {
  static const auto by_row = [] {
    std::array<const Handler*, protocol::methods.size()> all{};
    for (HandlerFamily* family : {plain_handlers, atomic_handlers, item_handlers, large_handlers, backup_handlers,
                                  node_handlers, change_handlers, user_handlers, bucket_handlers, link_handlers,
                                  feed_handlers})
      for (const Handler& handler : family()) all.at(protocol::index_of(handler.method)) = &handler;
    ensure(std::ranges::count(all, nullptr) == 0, "every method has a handler");
    return all;
  }();
  return *by_row[protocol::index_of(method)];
}

Operation decode(Arguments& arguments) {
  const Method& method = arguments.method();
  // Members are initialised in order, so the handler can adjust the options and yet build the action in its place.
  Operation operation{&method, decode_options(arguments), handler_of(method).decode(arguments, operation.options)};
  return operation;
}

Result<Operation> decode(const Method& method, BytesView params) {
  Arguments arguments(params, method);
  if (!arguments.error())
    if (Operation operation = decode(arguments); !arguments.error()) return operation;
  return std::unexpected(*arguments.error());
}

}  // namespace starling::gateway
