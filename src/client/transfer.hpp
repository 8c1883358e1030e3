#pragma once

#include <algorithm>
#include <chrono>
#include <future>
#include <utility>

#include "client/implementation.hpp"

/// Helpers shared by uploads and downloads.
namespace starling::client {

constexpr std::size_t mebibyte = 1024 * 1024;
constexpr std::size_t small_value_max = protocol::value_bytes_max;  ///< a larger value needs an upload
constexpr std::chrono::milliseconds default_stall_timeout{30'000};  ///< for a transfer without progress

inline std::chrono::milliseconds stall_timeout(std::chrono::milliseconds asked) {
  return asked.count() > 0 ? asked : default_stall_timeout;
}

/// Creates one call of a transfer. Its attempts get a long timeout, so that a slow link causes no failover.
std::unique_ptr<Call> new_transfer(const auto& impl, const protocol::Method& method, Parameters parameters,
                                   const api::WriteOptions& options) {
  auto call = impl.begin(method, parameters, stall_timeout(options.timeout));
  call->attempt_timeout /= 3;
  call->request.add_all(options, impl.terms_of(*call, options.request_id));
  return call;
}

/// Such a call in flight.
template <class T>
class TransferCall {
 public:
  /// The result and its latency.
  struct Answer {
    api::Result<T> result;
    Duration took{};
  };

  TransferCall(auto& impl, std::unique_ptr<Call> call) {
    std::promise<Answer> promise;
    answer_ = promise.get_future();
    auto then = [promise = std::move(promise), began = Loop::now()](api::Result<T> result) mutable {
      promise.set_value({std::move(result), Loop::now() - began});
    };
    impl.submit(std::move(call), api::Callback<T>(std::move(then)));
  }

  Answer wait() { return answer_.get(); }

 private:
  std::future<Answer> answer_;
};

/// The number of pieces in flight. It grows while answers are quick and shrinks on a slow link, where queued pieces
/// would time out.
class AdaptiveWindow {
 public:
  explicit AdaptiveWindow(std::size_t limit) : limit_(limit) {}
  std::size_t size() const { return size_; }
  void update(Duration took) {
    if (took < std::chrono::seconds(1)) size_ = std::min(size_ * 2, limit_);
    if (took > std::chrono::seconds(2)) size_ = 1;
  }

 private:
  std::size_t limit_;
  std::size_t size_{1};
};

}  // namespace starling::client
