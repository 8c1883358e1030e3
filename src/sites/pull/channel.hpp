#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <utility>

#include "sites/local/local_site.hpp"
#include "sites/pull/window.hpp"
#include "sites/runner/calls.hpp"

namespace starling::sites {

/// One node's way to the source of a link. Rows and chunks share its window.
class Channel {
 public:
  enum class Priority : std::uint8_t { rows, chunks };

  Channel(LocalSite& local, ClusterId source) : local_(local), source_(source) {}

  LocalSite& local() const { return local_; }
  ClusterId source() const { return source_; }
  /// Returns false while the link is paused, and once it is removed or closed.
  bool is_open() const;
  void close();

  /// Calls the source at its present endpoint. Fails unless the channel is open.
  template <class Request>
  void call(Request request, Callback<typename Request::Reply> then, Duration wait = {}) {
    if (!is_open())
      return local_.runner().after({}, [then] { then(fail(ErrorCode::unavailable, "the link has stopped")); });
    port::SiteRoute route{port::endpoint_of(*link()), wait, std::exchange(prefers_another_node_, false)};
    local_.runner().call(std::move(route), source_, std::move(request), std::move(then));
  }
  /// Makes the next calls go to another node of the source, if there is one.
  void prefer_another_node() { prefers_another_node_ = true; }

  const Window& window() const { return window_; }
  /// Calls `then` when the window has space or the channel is closed, which may be at once.
  void await_space(Priority priority, std::function<void()> then);
  Window::Transfer begin(std::uint64_t reserved) { return window_.begin(reserved, local_.runner().now()); }
  /// Ends a transfer with the number of bytes that it has brought, or with nothing if it has failed.
  void end(const Window::Transfer& transfer, std::optional<std::uint64_t> bytes);
  /// Drops the callbacks of await_space(), which may own the channel. It is for a node that is being destroyed.
  void drop_waiters() { waiters_.clear(); }

 private:
  const ring::Link* link() const { return local_.runner().ring().policy().sites.find_link(source_); }
  void wake_waiters();

  LocalSite& local_;
  ClusterId source_;
  bool is_closed_{};
  bool prefers_another_node_{};
  Window window_;
  std::deque<std::function<void()>> waiters_;
  bool is_waking_{};
};

}  // namespace starling::sites
