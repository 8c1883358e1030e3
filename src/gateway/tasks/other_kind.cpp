#include "gateway/tasks/other_kind.hpp"

#include <memory>
#include <string_view>
#include <utility>

namespace starling::gateway {

namespace {

/// The client is waiting for a reply that is already there.
constexpr Duration lookup_timeout = 500ms;
constexpr int lookup_pages_max = 4;

/// Returns the request that finds the other kind of a request's keys.
port::ClientRequest lookup_for(const port::ClientRequest& request) {
  if (const auto* scan = std::get_if<port::ScanRequest>(&request))
    return port::ScanRequest{scan->bucket, scan->prefix, {}, 1, {}, lookup_timeout, true, {}, true};
  const auto key_of = [](const auto& one) {
    if constexpr (requires { one.key.kind; })
      return one.key;
    else
      return ring::Key();
  };
  const ring::Key key = std::visit(key_of, request);
  if (key.kind == ring::KeyKind::atomic)
    return port::GetRequest{ring::Key::make(key.bucket(), key.key()).value(), {}, lookup_timeout};
  return port::AtomicRequest{ring::Key::make_atomic(key.bucket(), key.key()).value(), {}, lookup_timeout};
}

bool has_keys(const port::ClientReply& reply) {
  if (const auto* get = std::get_if<port::GetReply>(&reply)) return !get->values.empty();
  if (const auto* put = std::get_if<port::PutReply>(&reply)) return !put->unchanged;
  if (const auto* atomic = std::get_if<port::AtomicReply>(&reply)) return atomic->applied || atomic->found();
  const auto* page = std::get_if<port::ScanReply>(&reply);
  return page != nullptr && !page->items.empty();
}

void look_up_other_kind(Task& task, port::ClientRequest lookup, int pages_left, const Then<bool>& then) {
  task.send(Purpose::client, port::ClientRequest(lookup),
            [&task, lookup, pages_left, then](port::ClientReply&& reply) mutable {
              const auto* page = std::get_if<port::ScanReply>(&reply);
              if (has_keys(reply) || page == nullptr || page->cursor.empty() || pages_left == 1)
                return then(has_keys(reply));
              std::get<port::ScanRequest>(lookup).cursor = page->cursor;
              look_up_other_kind(task, std::move(lookup), pages_left - 1, then);
            });
}

}  // namespace

void send_checking(Task& task, port::ClientRequest&& request, bool checks, Then<port::ClientReply&&> then) {
  if (!checks) return task.send(Purpose::client, std::move(request), std::move(then));
  const auto* put = std::get_if<port::PutRequest>(&request);
  const bool always = put != nullptr && format::is_redis_bucket(put->key.bucket());
  const std::string_view other = std::holds_alternative<port::AtomicRequest>(request) ? "plain" : "atomic";
  auto on_reply = [&task, lookup = lookup_for(request), always, other, then](port::ClientReply&& reply) {
    if (std::holds_alternative<port::Failure>(reply) || (has_keys(reply) && !always)) return then(std::move(reply));
    const auto kept = std::make_shared<port::ClientReply>(std::move(reply));
    look_up_other_kind(task, lookup, lookup_pages_max, [&task, kept, other, then](bool found) {
      task.call().other_kind = found ? other : std::string_view();
      then(std::move(*kept));
    });
  };
  task.send(Purpose::client, std::move(request), std::move(on_reply));
}

}  // namespace starling::gateway
