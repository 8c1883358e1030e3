#include "starling/atomic.hpp"

#include "client/atomic_codec.hpp"
#include "client/implementation.hpp"

namespace starling::api {
namespace {

constexpr milliseconds watch_timeout_default{30'000};

bool has_put_options(const AtomicOptions& options) {
  return options.if_absent || options.keep_ttl || options.queue != 0ms;
}

bool has_write_options(const AtomicOptions& options) {
  return has_put_options(options) || options.if_version || options.if_value || options.ttl;
}

/// Turns "not applied" into an error if an earlier attempt is in doubt: that one may be delayed, and find its condition
/// true later. A condition on a version does not need this, because a version never returns.
Callback<AtomicWritten> keeping_doubt(const Call& call, Callback<AtomicWritten> then) {
  return [&call, then = std::move(then)](Result<AtomicWritten> written) mutable {
    if (!written || written->applied || !call.in_doubt) return then(std::move(written));
    then(Error{ErrorCode::in_doubt, Outcome::in_doubt,
               "the write was not applied, but an earlier attempt got no answer and may still be applied"});
  };
}

/// Sends an operation to the key's first reachable replica, where the operations of all clients share rounds.
template <class T>
void submit_atomic(auto& impl, std::string_view method, Result<T> (*decode)(wire::Reader), Callback<T> then,
                   const AtomicOptions& options, std::string_view key, auto... operand) {
  const bool writes = method != "atomic.get";
  if (options.retry_age && (!writes || options.request_id == 0 || options.retry_age < 0ms))
    return then(refuse(ErrorCode::invalid, "retry_age is for a write with a request_id, and is not negative"));
  auto call = impl.call_on_token(method, atomic_token_of(options.bucket, key),
                                 writes ? Repeat::by_request_id : Repeat::always, options.timeout);
  call->params = pack_atomic(key, operand..., options, impl.terms_of(*call, writes ? options.request_id : 0));
  if (writes && options.request_id == 0) call->session.emplace();
  call->atomic = true;
  call->retry_age = options.retry_age;
  call->stop = options.stop;
  if constexpr (std::same_as<T, AtomicWritten>) {
    if (options.if_version.value_or(0) == 0) then = keeping_doubt(*call, std::move(then));
  }
  impl.submit(std::move(call), decode, std::move(then));
}

}  // namespace

void AtomicKeys::get(std::string_view key, const AtomicOptions& options, Callback<AtomicValue> then) {
  if (has_write_options(options))
    return then(refuse(ErrorCode::invalid, "an atomic get takes no condition and no ttl"));
  submit_atomic(*client_.impl_, "atomic.get", decode_atomic_value, std::move(then), options, key);
}
Result<AtomicValue> AtomicKeys::get(std::string_view key, const AtomicOptions& options) {
  return wait_for<AtomicValue>(client_.impl_->background, [&](auto then) { get(key, options, then); });
}

void AtomicKeys::watch(std::string_view key, std::uint64_t version, const AtomicOptions& options,
                       Callback<AtomicValue> then) {
  if (has_write_options(options) || options.request_id != 0 || options.retry_age)
    return then(refuse(ErrorCode::invalid, "a watch takes only the options bucket, timeout and stop"));
  if (options.timeout < 0ms || options.timeout > Client::Impl::server_timeout_max)
    return then(
        refuse(ErrorCode::invalid, "the timeout of a watch must be from 0 to 60 s: the class Watch waits longer"));
  const milliseconds wait = options.timeout == 0ms ? watch_timeout_default : options.timeout;
  Client::Impl& impl = *client_.impl_;
  auto call = impl.call_on_token("atomic.watch", atomic_token_of(options.bucket, key), Repeat::always,
                                 wait + impl.timeout_of({}));
  call->params = pack_atomic(key, static_cast<std::int64_t>(version), options, {});
  call->watch_until = call->began + wait;
  call->atomic = true;
  call->stop = options.stop;
  impl.submit(std::move(call), decode_atomic_value, std::move(then));
}
Result<AtomicValue> AtomicKeys::watch(std::string_view key, std::uint64_t version, const AtomicOptions& options) {
  return wait_for<AtomicValue>(client_.impl_->background, [&](auto then) { watch(key, version, options, then); });
}

void AtomicKeys::put(std::string_view key, std::string_view value, const AtomicOptions& options,
                     Callback<AtomicWritten> then) {
  if (options.if_value) return then(refuse(ErrorCode::invalid, "an atomic put takes no if_value: use if_version"));
  submit_atomic(*client_.impl_, "atomic.put", decode_atomic_written, std::move(then), options, key, value);
}
Result<AtomicWritten> AtomicKeys::put(std::string_view key, std::string_view value, const AtomicOptions& options) {
  return wait_for<AtomicWritten>(client_.impl_->background, [&](auto then) { put(key, value, options, then); });
}

void AtomicKeys::remove(std::string_view key, const AtomicOptions& options, Callback<AtomicWritten> then) {
  if (has_put_options(options) || options.ttl)
    return then(refuse(ErrorCode::invalid, "an atomic delete takes no if_absent, no queue and no ttl"));
  submit_atomic(*client_.impl_, "atomic.delete", decode_atomic_written, std::move(then), options, key);
}
Result<AtomicWritten> AtomicKeys::remove(std::string_view key, const AtomicOptions& options) {
  return wait_for<AtomicWritten>(client_.impl_->background, [&](auto then) { remove(key, options, then); });
}

void AtomicKeys::add(std::string_view key, std::int64_t amount, const AtomicOptions& options,
                     Callback<AtomicCount> then) {
  if (has_put_options(options) || options.if_version || options.if_value)
    return then(refuse(ErrorCode::invalid, "an atomic add takes no condition, and always keeps the key's deadline"));
  submit_atomic(*client_.impl_, "atomic.add", decode_atomic_count, std::move(then), options, key, amount);
}
Result<AtomicCount> AtomicKeys::add(std::string_view key, std::int64_t amount, const AtomicOptions& options) {
  return wait_for<AtomicCount>(client_.impl_->background, [&](auto then) { add(key, amount, options, then); });
}

void AtomicKeys::scan(const ScanOptions& options, Callback<AtomicPage> then) {
  auto call =
      client_.impl_->new_call(options.all_buckets ? "atomic.scan_all" : "atomic.scan", Repeat::always, options.timeout);
  call->params = pack_scan(options, Client::Impl::terms_of(*call));
  call->stop = options.stop;
  client_.impl_->submit(std::move(call), decode_atomic_page, std::move(then));
}
Result<AtomicPage> AtomicKeys::scan(const ScanOptions& options) {
  return wait_for<AtomicPage>(client_.impl_->background, [&](auto then) { scan(options, then); });
}

}  // namespace starling::api
