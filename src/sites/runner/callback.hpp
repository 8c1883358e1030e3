#pragma once

#include <concepts>
#include <functional>
#include <map>
#include <variant>

#include "base/ensure.hpp"
#include "base/error.hpp"
#include "wire/site_codec.hpp"

namespace starling::sites {

template <class T>
using Callback = std::function<void(Result<T>)>;

/// Returns a callback for any alternative of `Variant`. It hands `then` an error in place of all but a `T`.
template <class Variant, class T>
Callback<Variant> expecting(Callback<T> then) {
  if constexpr (std::same_as<Variant, T>) {
    return then;
  } else {
    return [then = std::move(then)](Result<Variant> any) {
      if (!any) return then(std::unexpected(std::move(any.error())));
      T* expected = std::get_if<T>(&*any);
      if (expected == nullptr) return then(fail(ErrorCode::malformed, "the reply is for another kind of request"));
      then(std::move(*expected));
    };
  }
}

/// Holds one handler for each kind of request that a `Sender` may make.
template <class Sender>
class Handlers {
 public:
  template <class Request, class Reply = typename Request::Reply>
  void add(std::function<void(Sender, Request, Callback<Reply>)> handler) {
    Handler& slot = handlers_[wire::SiteMessage(Request{}).index()];
    ensure(!slot, "a kind of request has one handler");
    slot = [handler = std::move(handler)](Sender from, wire::SiteMessage request, Callback<wire::SiteMessage> then) {
      handler(from, std::get<Request>(std::move(request)), [then = std::move(then)](Result<Reply> reply) {
        if (!reply) return then(std::unexpected(std::move(reply.error())));
        then(wire::SiteMessage(*std::move(reply)));
      });
    };
  }

  /// Runs the request's handler, or answers `unsupported`.
  void handle(Sender from, wire::SiteMessage request, Callback<wire::SiteMessage> then) const {
    const auto found = handlers_.find(request.index());
    if (found == handlers_.end()) return then(fail(ErrorCode::unsupported, "this kind of request is not served here"));
    found->second(from, std::move(request), std::move(then));
  }

 private:
  using Handler = std::function<void(Sender, wire::SiteMessage, Callback<wire::SiteMessage>)>;
  std::map<std::size_t, Handler> handlers_;
};

}  // namespace starling::sites
