#pragma once

#include <compare>
#include <cstdint>
#include <deque>
#include <map>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/ids.hpp"

/// Shortens the requests between sites. A poll or checkpoint names the dots of all its partitions, although few have
/// changed since the last one. It therefore travels as a *delta*: compressed against that request, its *base*.
///
/// The bases are only a cache. A node that lacks one says so, and gets the request again in full.
namespace starling::sites {

/// The error for a delta whose base the receiver does not have.
inline constexpr ErrorCode unknown_base = ErrorCode::position_expired;

class DeltaSender {
 public:
  /// The requests that resemble each other.
  struct Series {
    ClusterId site;
    std::size_t kind{};
    bool waits{};
    friend auto operator<=>(const Series&, const Series&) = default;
  };

  /// Returns the bytes to send for a request. That uses up the base of its series.
  Bytes shorten(const Series& series, const Bytes& request);
  /// Makes a request that was answered the next base.
  void on_answered(const Series& series, Bytes request);

 private:
  std::map<Series, Bytes> bases_;
};

class DeltaReceiver {
 public:
  /// Returns the request for any result of shorten(). Fails with `unknown_base` or `malformed`.
  Result<Bytes> expand(BytesView received);

 private:
  struct Base {
    std::uint64_t hash{};
    Bytes request;
  };

  Result<Bytes> apply_delta(BytesView delta);

  std::deque<Base> bases_;  ///< newest first
  std::size_t bytes_{};
};

}  // namespace starling::sites
