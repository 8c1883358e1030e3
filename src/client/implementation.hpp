#pragma once

#include <algorithm>
#include <chrono>
#include <future>
#include <memory>
#include <utility>

#include "base/transfer_time.hpp"
#include "client/answer.hpp"
#include "client/background.hpp"
#include "client/cluster_view.hpp"
#include "client/error.hpp"
#include "client/loop.hpp"
#include "client/request.hpp"
#include "format/key.hpp"
#include "starling/client.hpp"

namespace starling::client {

/// Stands for no timeout, and can be added to an Instant without overflow.
constexpr std::chrono::milliseconds longest_wait = std::chrono::hours(24 * 365);

/// The collection of an item, or nothing for a plain key.
using CollectionName = std::optional<std::string_view>;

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

inline std::unexpected<api::Error> would_wait_for_itself() {
  return refuse(api::ErrorCode::invalid,
                "a synchronous call inside a callback would wait for itself; use the asynchronous one");
}

}  // namespace starling::client

namespace starling::api {

using namespace client;
using std::chrono::milliseconds;

/// Encodes a Client's calls, sets their timeouts and submits them to the background thread.
struct Client::Impl {
  Background background;

  static constexpr milliseconds server_timeout_max{protocol::timeout_ms.max};
  static constexpr milliseconds watch_timeout_default{30'000};
  milliseconds timeout_of(milliseconds requested) const {
    return requested.count() > 0 ? std::min(requested, longest_wait) : background.options().timeout;
  }

  /// Creates a call that is routed and retried as the table says. It has no options yet.
  std::unique_ptr<Call> begin(const protocol::Method& method, std::span<const Parameter> parameters,
                              milliseconds timeout) const {
    auto call = background.new_call();
    call->request.begin(method, parameters);
    call->effect = method.effect;
    call->target = method.target;
    call->attempt_timeout = timeout_of(timeout);
    call->began = Loop::now();
    call->deadline = call->began + timeout_of(timeout);
    return call;
  }

  /// Returns the terms of a call. The node's timeout is shorter than ours, so that its more precise error arrives
  /// first.
  static RequestTerms terms_of(const Call& call, std::uint64_t request_id = 0) {
    const auto whole = std::chrono::duration_cast<milliseconds>(call.attempt_timeout);
    return {std::clamp(whole - whole / 10, milliseconds(1), server_timeout_max), request_id};
  }

  /// Creates a call that is about no single key.
  template <class Options = NoOptions>
  std::unique_ptr<Call> new_call(const protocol::Method& method, Parameters parameters = {},
                                 const Options& options = {}, milliseconds timeout = {}) const {
    auto call = begin(method, parameters, timeout);
    call->request.add_all(options, terms_of(*call));
    return call;
  }

  /// Creates a call on the key or collection in its first parameter. It has no options yet.
  std::unique_ptr<Call> begin_on_key(const protocol::Method& method, Parameters parameters, const auto& options) const {
    auto call = begin(method, parameters, options.timeout);
    const auto first = std::get<std::string_view>(*parameters.begin());
    const bool joined = method.parameters.contains(&protocol::stored_key);
    const auto [bucket, key] = joined ? ring::split_names(first) : ring::KeyNames{options.bucket, first};
    if (method.parameters.contains(&protocol::collection)) {
      call->token = collection_token_of(bucket, key);
      call->request.require(collections_feature);
    } else {
      call->token = method.target == Target::proposer ? atomic_token_of(bucket, key) : token_of(bucket, key);
    }
    if constexpr (requires { options.collection; })
      if (options.collection) call->token = collection_token_of(bucket, *options.collection);
    if (method.effect != Effect::once)  // leaves time for a failover
      call->attempt_timeout = std::min(call->attempt_timeout, Duration(background.options().attempt_timeout) +
                                                                  transfer_time(call->request.params().size()));
    call->stop = options.stop;
    return call;
  }

  /// Creates a read of a key. With `large`, a handle stands for a value of several pieces, which is otherwise refused.
  std::unique_ptr<Call> new_read(const protocol::Method& method, std::string_view key, const ReadOptions& options,
                                 bool large = false, CollectionName collection = {}) const {
    auto call = collection ? begin_on_key(method, {*collection, key}, options) : begin_on_key(method, {key}, options);
    call->request.add(protocol::large, large);
    if (options.fallback_r.kind == Level::Kind::one || options.fallback_r.kind == Level::Kind::number) {
      ReadOptions fallback = options;
      fallback.r = options.fallback_r;
      call->attempt_timeout = std::min(call->attempt_timeout, Duration(timeout_of(options.timeout)) / 2);
      call->fallback = std::make_unique<Request>(call->request);
      call->fallback->add_all(fallback, terms_of(*call));
    }
    call->request.add_all(options, terms_of(*call));
    return call;
  }

  std::unique_ptr<Call> new_write(const protocol::Method& method, Parameters parameters,
                                  const WriteOptions& options) const {
    auto call = begin_on_key(method, parameters, options);
    call->request.add_all(options, terms_of(*call, request_id_of(options)));
    return call;
  }

  std::unique_ptr<Call> new_get(CollectionName collection, std::string_view key, const ReadOptions& options,
                                bool large = false) const {
    return collection ? new_read(protocol::method("item.get"), key, options, false, collection)
                      : new_read(protocol::method("kv.get"), key, options, large);
  }
  std::unique_ptr<Call> new_put(CollectionName collection, std::string_view key, std::string_view value,
                                const WriteOptions& options) const {
    return collection ? new_write(protocol::method("item.put"), {*collection, key, value}, options)
                      : new_write(protocol::method("kv.put"), {key, value}, options);
  }
  std::unique_ptr<Call> new_delete(CollectionName collection, std::string_view key, const WriteOptions& options) const {
    return collection ? new_write(protocol::method("item.delete"), {*collection, key}, options)
                      : new_write(protocol::method("kv.delete"), {key}, options);
  }

  /// These read the context first, unless the options make that unnecessary.
  void set(CollectionName collection, std::string_view key, std::string_view value, const WriteOptions& options,
           Callback<Written> then);
  void remove(CollectionName collection, std::string_view key, const WriteOptions& options, Callback<Written> then);

  /// Starts a call. `then` gets its result. Name the result's type unless it follows from T.
  template <class T, class Type = ResultType<T>>
  void submit(std::unique_ptr<Call> call, Callback<T> then, Type = {}) {
    if (const protocol::Option* option = call->request.refused())
      return then(
          refuse(ErrorCode::invalid, std::string(call->name()).append(" takes no option ").append(option->name)));
    call->finish = [then = std::move(then)](Result<wire::Reader> result) mutable {
      then(result ? decode<T, Type>(*result) : std::unexpected(std::move(result).error()));
    };
    background.submit(std::move(call));
  }

  /// Starts a call that a node holds for up to `timeout`. `repeater` names the class that repeats it.
  template <class T>
  void submit_watch(std::unique_ptr<Call> call, milliseconds timeout, const std::string& repeater, Callback<T> then) {
    if (timeout < 0ms || timeout > server_timeout_max)
      return then(refuse(ErrorCode::invalid,
                         "the timeout of a watch must be from 0 to 60 s: the class " + repeater + " waits longer"));
    call->watch_until = call->began + (timeout == 0ms ? watch_timeout_default : timeout);
    call->deadline = *call->watch_until + timeout_of({});
    submit(std::move(call), std::move(then));
  }

  /// Has `start` make an asynchronous call with the callback that it is given, and waits for the result.
  template <class T>
  Result<T> wait(const auto& start) const {
    if (background.on_own_thread()) return would_wait_for_itself();
    std::promise<Result<T>> promise;
    std::future<Result<T>> future = promise.get_future();
    start([&promise](Result<T> result) { promise.set_value(std::move(result)); });
    return future.get();
  }

  /// Submits a call, and waits for its result.
  template <class T, class Type = ResultType<T>>
  Result<T> run(std::unique_ptr<Call> call, Type type = {}) {
    return wait<T>([&](Callback<T> then) { submit(std::move(call), std::move(then), type); });
  }
};

}  // namespace starling::api
