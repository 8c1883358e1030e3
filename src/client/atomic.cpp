#include "starling/atomic.hpp"

#include "client/implementation.hpp"
#include "client/session_writes.hpp"

namespace starling::api {
namespace {

/// Sends an operation to the key's first reachable replica, where the operations of all clients share rounds.
template <class T>
void submit_atomic(auto& impl, const protocol::Method& method, Parameters parameters, const AtomicOptions& options,
                   Callback<T> then, client::WriteSession* session = nullptr) {
  const bool writes = method.writes();
  if (options.retry_age && (!writes || options.request_id == 0 || options.retry_age < 0ms))
    return then(refuse(ErrorCode::invalid, "retry_age is for a write with a request_id, and is not negative"));
  auto call = impl.begin_on_key(method, parameters, options);
  call->request.add_all(options, impl.terms_of(*call, writes ? options.request_id : 0));
  if (session != nullptr) {
    ++session->number;
    call->request.add(protocol::request_id, session->request_id());
  } else if (writes && options.request_id == 0) {
    call->session.emplace();
  }
  call->retry_age = options.retry_age;
  call->renews_lease = options.if_version > 0U && options.ttl.has_value();
  impl.submit(std::move(call), std::move(then));
}

}  // namespace

void AtomicKeys::get(std::string_view key, const AtomicOptions& options, Callback<AtomicValue> then) {
  submit_atomic(*client_.impl_, protocol::method("atomic.get"), {key}, options, std::move(then));
}
Result<AtomicValue> AtomicKeys::get(std::string_view key, const AtomicOptions& options) {
  return client_.impl_->wait<AtomicValue>([&](auto then) { get(key, options, then); });
}

void AtomicKeys::watch(std::string_view key, std::uint64_t version, const AtomicOptions& options,
                       Callback<AtomicValue> then) {
  Client::Impl& impl = *client_.impl_;
  auto call = impl.begin_on_key(protocol::method("atomic.watch"), {key, version}, options);
  call->request.add_all(options, {.request_id = options.request_id});
  call->request.add(protocol::retry_age_ms, options.retry_age);
  impl.submit_watch(std::move(call), options.timeout, "Watch", std::move(then));
}
Result<AtomicValue> AtomicKeys::watch(std::string_view key, std::uint64_t version, const AtomicOptions& options) {
  return client_.impl_->wait<AtomicValue>([&](auto then) { watch(key, version, options, then); });
}

void AtomicKeys::put(std::string_view key, std::string_view value, const AtomicOptions& options,
                     Callback<AtomicWritten> then) {
  submit_atomic(*client_.impl_, protocol::method("atomic.put"), {key, value}, options, std::move(then));
}
Result<AtomicWritten> AtomicKeys::put(std::string_view key, std::string_view value, const AtomicOptions& options) {
  return client_.impl_->wait<AtomicWritten>([&](auto then) { put(key, value, options, then); });
}

void AtomicKeys::remove(std::string_view key, const AtomicOptions& options, Callback<AtomicWritten> then) {
  submit_atomic(*client_.impl_, protocol::method("atomic.delete"), {key}, options, std::move(then));
}
Result<AtomicWritten> AtomicKeys::remove(std::string_view key, const AtomicOptions& options) {
  return client_.impl_->wait<AtomicWritten>([&](auto then) { remove(key, options, then); });
}

void AtomicKeys::add(std::string_view key, std::int64_t amount, const AtomicOptions& options,
                     Callback<AtomicCount> then) {
  submit_atomic(*client_.impl_, protocol::method("atomic.add"), {key, amount}, options, std::move(then));
}
Result<AtomicCount> AtomicKeys::add(std::string_view key, std::int64_t amount, const AtomicOptions& options) {
  return client_.impl_->wait<AtomicCount>([&](auto then) { add(key, amount, options, then); });
}

void AtomicKeys::scan(const ScanOptions& options, Callback<AtomicPage> then) {
  if (options.items)
    return then(refuse(ErrorCode::invalid, "items are not atomic keys: list them with Client::scan()"));
  const auto& method = options.all_buckets ? protocol::method("atomic.scan_all") : protocol::method("atomic.scan");
  auto call = client_.impl_->new_call(method, {}, options, options.timeout);
  call->stop = options.stop;
  client_.impl_->submit(std::move(call), std::move(then));
}
Result<AtomicPage> AtomicKeys::scan(const ScanOptions& options) {
  return client_.impl_->wait<AtomicPage>([&](auto then) { scan(options, then); });
}

Result<AtomicWritten> SessionWrites::put(std::string_view key, std::string_view value, const AtomicOptions& options) {
  return client_.impl_->wait<AtomicWritten>([&](Callback<AtomicWritten> then) {
    submit_atomic(*client_.impl_, protocol::method("atomic.put"), {key, value}, options, std::move(then), &session_);
  });
}

Result<AtomicWritten> SessionWrites::remove(std::string_view key, const AtomicOptions& options) {
  return client_.impl_->wait<AtomicWritten>([&](Callback<AtomicWritten> then) {
    submit_atomic(*client_.impl_, protocol::method("atomic.delete"), {key}, options, std::move(then), &session_);
  });
}

}  // namespace starling::api
