#pragma once

#include <cstdint>
#include <memory>

#include "gateway/http/json/json.hpp"
#include "gateway/http/routing/router.hpp"

namespace starling::gateway::http {

/// Completes the operation of one request from its headers and body, and encodes the result. There is one for each
/// Format of the method table.
class Codec {
 public:
  enum class Body : std::uint8_t {
    none,
    document,  ///< gathered, and given to decode_body()
    value,     ///< of any size; given to decode_body() only if it is small
  };

  Codec(const Request& request, const Endpoint& endpoint) : request_(request), endpoint_(endpoint) {}
  virtual ~Codec() = default;

  /// Applies the headers, and returns the kind of body that the request may have.
  virtual Result<Body> decode_head(Operation&) { return Body::none; }
  virtual Result<> decode_body(Operation&, Bytes) { return {}; }

  virtual void add_part(const Call&, std::size_t, Outcome&&) {}
  /// Encodes a result that is neither a failure nor a conflict.
  virtual Response encode(const Call& call, Outcome&& outcome) = 0;
  virtual Response encode_failure(const port::Failure& failure);
  Response encode_conflict(const Call& call, const Conflict& conflict) const;

  /// Returns the size of the encoded parts.
  std::size_t gathered_bytes() const { return gathered_bytes_; }

 protected:
  bool is_v2() const { return endpoint_.route->is_v2(); }
  /// Returns the most bytes to show of each value.
  std::size_t preview() const;

  const Request& request_;
  const Endpoint& endpoint_;
  std::size_t gathered_bytes_ = 0;
};

/// Returns a result in the shape that it has over MessagePack.
Json json_of_result(const Call& call, const Outcome& outcome);

/// Returns the codec of a route. Request and endpoint must outlive it.
std::unique_ptr<Codec> make_codec(const Request& request, const Endpoint& endpoint);

using MakeCodec = std::unique_ptr<Codec>(const Request&, const Endpoint&);
MakeCodec value_codec, atomic_codec, listing_codec, upload_codec, batch_codec, pairs_codec, json_codec, document_codec,
    metrics_codec, members_codec, feed_codec;

}  // namespace starling::gateway::http
