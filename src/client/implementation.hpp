#pragma once

#include <algorithm>
#include <chrono>
#include <future>
#include <memory>
#include <utility>

#include "client/answer.hpp"
#include "client/background.hpp"
#include "client/cluster_view.hpp"
#include "client/error.hpp"
#include "client/loop.hpp"
#include "client/request.hpp"
#include "starling/client.hpp"

namespace starling::client {

/// Stands for no timeout, and can be added to an Instant without overflow.
constexpr std::chrono::milliseconds longest_wait = std::chrono::hours(24 * 365);

/// Returns the caller's request id, or a new random one.
std::uint64_t request_id_of(const api::WriteOptions& options);

/// Returns the options of the read that fetches the context for a write.
inline api::ReadOptions read_before(const api::WriteOptions& write) {
  return {.bucket = write.bucket,
          .timeout = write.timeout,
          .stop = write.stop,
          .fallback_r = write.sloppy ? api::Level::one() : write.w,
          .for_write = true};
}

/// Returns whether the write would mean something else to a node without expiry.
inline bool needs_expiry(const api::WriteOptions& write) {
  return write.ttl.value_or(0ms) != 0ms || write.expires_ms != 0 || write.replace.value_or(false);
}

inline std::unexpected<api::Error> would_wait_for_itself() {
  return refuse(api::ErrorCode::invalid,
                "a synchronous call inside a callback would wait for itself; use the asynchronous one");
}

/// Runs an asynchronous call and waits for it.
template <class T, class Start>
api::Result<T> wait_for(const Background& background, Start start) {
  if (background.on_own_thread()) return would_wait_for_itself();
  std::promise<api::Result<T>> promise;
  std::future<api::Result<T>> future = promise.get_future();
  start([&promise](api::Result<T> result) { promise.set_value(std::move(result)); });
  return future.get();
}

}  // namespace starling::client

namespace starling::api {

using namespace client;
using std::chrono::milliseconds;

/// Encodes a Client's calls, sets their timeouts and submits them to the background thread.
struct Client::Impl {
  Background background;

  static constexpr milliseconds server_timeout_max{60'000};  ///< the longest that nodes accept
  milliseconds timeout_of(milliseconds requested) const {
    return requested.count() > 0 ? std::min(requested, longest_wait) : background.options().timeout;
  }

  /// Creates a call that is routed by its key. Its attempts are short enough to leave time for a failover.
  std::unique_ptr<Call> call_on_key(std::string_view method, std::string_view bucket, std::string_view key,
                                    Repeat repeat, milliseconds timeout) const {
    return call_on_token(method, token_of(bucket, key), repeat, timeout);
  }
  std::unique_ptr<Call> call_on_token(std::string_view method, Token token, Repeat repeat, milliseconds timeout) const {
    auto call = new_call(method, repeat, timeout);
    call->token = token;
    call->attempt_timeout = std::min(call->attempt_timeout, Duration(background.options().attempt_timeout));
    return call;
  }

  std::unique_ptr<Call> new_call(std::string_view method, Repeat repeat, milliseconds timeout) const {
    auto call = background.new_call();
    call->method = method;
    call->repeat = repeat;
    call->attempt_timeout = timeout_of(timeout);
    call->began = Loop::now();
    call->deadline = call->began + timeout_of(timeout);
    return call;
  }

  /// Returns the timeout to send to the node. It is shorter than ours, so that the node's more precise error arrives
  /// first.
  static milliseconds server_timeout(milliseconds whole) {
    return std::clamp(whole - whole / 10, milliseconds(1), server_timeout_max);
  }
  static RequestTerms terms_of(const Call& call, std::uint64_t request_id = 0) {
    return {server_timeout(std::chrono::duration_cast<milliseconds>(call.attempt_timeout)), request_id};
  }

  template <class T>
  void submit(std::unique_ptr<Call> call, Result<T> (*decode)(wire::Reader), Callback<T> then) {
    call->finish = [decode, then = std::move(then)](Result<wire::Reader> result) mutable {
      then(result ? decode(*result) : std::unexpected(std::move(result).error()));
    };
    background.submit(std::move(call));
  }

  void read(std::string_view method, std::string_view key, const ReadOptions& options, auto decode, auto then,
            Large large = Large::refused, milliseconds pause = {}) {
    auto call = call_on_key(method, options.bucket, key, Repeat::always, options.timeout);
    if (options.fallback_r.kind == Level::Kind::one || options.fallback_r.kind == Level::Kind::number) {
      ReadOptions fallback = options;
      fallback.r = options.fallback_r;
      call->attempt_timeout = std::min(call->attempt_timeout, Duration(timeout_of(options.timeout)) / 2);
      call->fallback_params = pack_read(key, fallback, terms_of(*call), large, {});
    }
    call->params = pack_read(key, options, terms_of(*call), large, std::move(call->params));
    call->stop = options.stop;
    call->retry_at = call->began + pause;
    submit(std::move(call), decode, std::move(then));
  }

  void put(std::string_view key, std::string_view value, const WriteOptions& options, std::uint64_t request_id,
           Callback<Written> then, Routing routing = Routing::zone_first) {
    auto call = call_on_key("kv.put", options.bucket, key, Repeat::by_request_id, options.timeout);
    call->routing = routing;
    call->params = pack_put(key, value, options, terms_of(*call, request_id), std::move(call->params));
    call->needs_expiry = needs_expiry(options);
    call->stop = options.stop;
    submit(std::move(call), decode_written, std::move(then));
  }

  void remove(std::string_view key, const WriteOptions& options, Callback<Written> then) {
    auto call = call_on_key("kv.delete", options.bucket, key, Repeat::by_request_id, options.timeout);
    call->params = pack_remove(key, options, terms_of(*call, request_id_of(options)));
    call->stop = options.stop;
    submit(std::move(call), decode_written, std::move(then));
  }

  /// Reads the key and calls `write` with its context, under one deadline. A node could read for a delete itself, but a
  /// delayed attempt would then remove values written after the delete was acknowledged.
  void read_first(std::string_view key, WriteOptions options, Callback<Written> then, auto write,
                  bool other_kind = false) {
    const Instant deadline = Loop::now() + timeout_of(options.timeout);
    ReadOptions reading = read_before(options);
    reading.other_kind = other_kind;
    auto on_read = [options = std::move(options), deadline, then = std::move(then),
                    write = std::move(write)](Result<Holding> current) mutable {
      if (!current) return then(std::unexpected(std::move(current).error()));
      options.context = std::move(current->context);
      options.timeout = std::max(milliseconds(1), std::chrono::ceil<milliseconds>(deadline - Loop::now()));
      write(*current, options, std::move(then));
    };
    read("kv.get", key, reading, decode_holding, Callback<Holding>(std::move(on_read)), Large::told);
  }

  void remove_current(std::string_view key, const WriteOptions& options, Callback<Written> then) {
    auto remove_it = [this, key = std::string(key)](const Holding& held, const WriteOptions& seen,
                                                    Callback<Written> done) {
      if (!held.found()) return done(Written{.context = seen.context, .other_kind = held.other_kind});
      remove(key, seen, std::move(done));
    };
    read_first(key, options, std::move(then), std::move(remove_it), true);
  }

  void replace_current(std::string_view key, std::string_view value, const WriteOptions& options,
                       Callback<Written> then) {
    auto put_it = [this, key = std::string(key), value = std::string(value)](const Holding&, const WriteOptions& seen,
                                                                             Callback<Written> done) {
      put(key, value, seen, request_id_of(seen), std::move(done));
    };
    read_first(key, options, std::move(then), std::move(put_it));
  }

  /// Asks a configured node about itself or the cluster, and waits for the result.
  template <class T>
  Result<T> ask(std::string_view method, Result<T> (*decode)(wire::Reader), Repeat repeat = Repeat::always,
                Bytes params = pack_nothing()) {
    auto call = new_call(method, repeat, {});
    const bool any_node_knows = repeat == Repeat::always && method.starts_with("cluster.");
    call->audience = any_node_knows ? Audience::configured_first : Audience::configured;
    call->params = std::move(params);
    return wait_for<T>(background, [&](Callback<T> then) { submit(std::move(call), decode, std::move(then)); });
  }
};

}  // namespace starling::api
