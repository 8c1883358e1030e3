#pragma once

#include <vector>

#include "otherbench/protocol.hpp"

namespace starling::otherbench {

/// A minimal gRPC client for etcd's Put, Range and Txn, with one HTTP/2 stream per request.
class Etcd final : public Protocol {
 public:
  explicit Etcd(RequestSpec spec) : spec_(std::move(spec)) {}

  std::string greeting() const override;
  void ask(std::span<const Request> requests, std::string& out) override;
  std::size_t parse(std::string_view in, std::string& out) override;
  bool answered() const override { return awaited_ == 0; }

  /// Stays within the server's initial flow-control window.
  static constexpr std::size_t batch_bytes_max = 32 << 10;

 private:
  struct Frame;
  struct Stream {
    std::optional<bench::RangeQuery> range;
    std::string answer{};
  };
  /// Returns null if the frame belongs to no request of the batch.
  Stream* stream_of(const Frame& frame);
  void take(const Frame& frame, std::string& out);
  void take_data(const Frame& frame, std::string& out);
  void end(const Frame& frame);

  RequestSpec spec_;
  std::uint32_t next_stream_ = 1;
  std::uint32_t awaited_{};       ///< streams
  std::vector<Stream> streams_;   ///< of the batch
  std::size_t unacknowledged_{};  ///< bytes received since the last window update
};

}  // namespace starling::otherbench
