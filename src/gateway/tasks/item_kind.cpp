#include "gateway/tasks/item_kind.hpp"

#include <fmt/format.h>

#include "base/ensure.hpp"
#include "gateway/operation/names.hpp"
#include "gateway/tasks/collection_names.hpp"
#include "gateway/tasks/requests.hpp"

namespace starling::gateway {
namespace {

class KindChange final : public Task::State {
 public:
  KindChange(Task& task, port::PolicyRequest request) : task_(task), request_(std::move(request)) {}

  /// Searches once before closing, so that a mistaken command does not disturb a bucket that is in use.
  void start() {
    ensure(change().atomic_items.has_value() && change().kind_change != 0, "a change of kind has a kind and an id");
    // An acknowledged item may be on a single replica, so the searches read all.
    task_.call().options.r = {QuorumLevel::Kind::all};
    if (present().kind_change != 0) return close();
    if_empty({}, [this] { close(); });
  }

 private:
  const ring::BucketChange& change() const { return request_.change.bucket; }
  ring::BucketDefaults present() const { return task_.gateway().access.policy().defaults_of(change().bucket); }

  void close() {
    apply({.bucket = change().bucket, .kind_change = change().kind_change}, [this](const port::PolicyReply& reply) {
      // A member that does not know could acknowledge an item after the search has passed.
      if (!reply.unaware.empty()) return refuse(needs_all_members(reply.unaware.front() + " does not answer"));
      if_empty({}, [this] { commit(); });
    });
  }

  /// Opens the bucket with the new kind. The kind changes only if this command's id still holds the bucket closed.
  void commit() {
    apply(change(), [this](port::PolicyReply done) { task_.finish_with(std::move(done)); });
  }

  void if_empty(const Bytes& cursor, const Then<>& then) {
    op::Scan scan{.bucket = change().bucket, .cursor = cursor};
    apply_options(scan, task_.options());
    list_collections(task_, std::move(scan), [this, then](port::ClientReply&& reply) {
      if (present().atomic_items == change().atomic_items) return commit();  // another command came first
      if (auto* failure = std::get_if<port::Failure>(&reply)) return refuse(needs_all_members(failure->error.message));
      const auto& page = std::get<port::ScanReply>(reply);
      if (page.items.empty()) return page.cursor.empty() ? then() : if_empty(page.cursor, then);
      refuse({ErrorCode::invalid,
              fmt::format("the bucket has items, as in collection {}, and they cannot change their kind: use a new "
                          "bucket, or delete them first",
                          gateway::quoted(page.items.front().key))});
    });
  }

  void apply(ring::BucketChange step, const Then<port::PolicyReply>& then) {
    port::PolicyRequest request = request_;
    request.change.bucket = std::move(step);
    task_.send(Purpose::client, std::move(request), [this, then](port::ClientReply&& reply) {
      if (auto* failure = std::get_if<port::Failure>(&reply)) return refuse(failure->error);
      then(std::get<port::PolicyReply>(std::move(reply)));
    });
  }

  /// Opens the bucket if this command holds it closed. With another id, that cannot alter the kind.
  void refuse(const Error& error) {
    if (present().kind_change != change().kind_change) return task_.fail(error);
    port::PolicyRequest open = request_;
    open.change.bucket = {
        .bucket = change().bucket, .atomic_items = present().atomic_items, .kind_change = ~change().kind_change};
    task_.send(Purpose::client, std::move(open), [this, error](port::ClientReply&&) { task_.fail(error); });
  }

  static Error needs_all_members(const std::string& cause) {
    return {ErrorCode::unavailable,
            "to change a bucket's kind of items, every member must confirm that it has none: " + cause};
  }

  Task& task_;
  port::PolicyRequest request_;
};

const ring::Key* written_key(const port::ClientRequest& request) {
  if (const auto* put = std::get_if<port::PutRequest>(&request)) return &put->key;
  if (const auto* restore = std::get_if<port::RestoreRequest>(&request)) return &restore->key;
  const auto* atomic = std::get_if<port::AtomicRequest>(&request);
  return atomic != nullptr && atomic->operation.kind != wire::AtomicOperation::Kind::get ? &atomic->key : nullptr;
}

}  // namespace

void set_item_kind(Task& task, port::PolicyRequest request) {
  ring::BucketChange& change = request.change.bucket;
  const ring::Policy& policy = task.gateway().access.policy();
  // With an id that has closed nothing, the request cannot alter the kind even if this policy is stale.
  if (policy.allows(ring::Feature::atomic_items)) change.kind_change = task.gateway().random() | 1;
  if (!policy.allows(ring::Feature::atomic_items) ||
      change.atomic_items == policy.defaults_of(change.bucket).atomic_items)
    return task.forward(std::move(request));
  task.make<KindChange>(std::move(request)).start();
}

void guard_item_write(const Gateway& gateway, const port::ClientRequest& request, Then<port::ClientReply&&>& then) {
  const ring::Key* key = written_key(request);
  if (key == nullptr || !ring::is_item(key->kind)) return;
  then = [&gateway, bucket = Bytes(key->bucket()), is_atomic = ring::is_register(key->kind),
          next = std::move(then)](port::ClientReply&& reply) {
    // Checked at the reply: if the bucket is still open here, the write was stored before the deciding search began.
    const ring::BucketDefaults now = gateway.access.policy().defaults_of(bucket);
    if (!std::holds_alternative<port::Failure>(reply) && (now.kind_change != 0 || now.atomic_items != is_atomic))
      reply = port::Failure{{ErrorCode::in_doubt, "the bucket began to change its kind of items during this write"}};
    next(std::move(reply));
  };
}

}  // namespace starling::gateway
