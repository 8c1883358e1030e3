#pragma once

#include <optional>

#include "runtime/auth/credentials.hpp"
#include "runtime/net/packets.hpp"
#include "runtime/net/stream.hpp"
#include "transport/connection.hpp"

namespace starling::runtime {

/// The TCP socket under a connection to another node, with mutual TLS if this node has a cluster key. The
/// connection hears of it only after the handshake. In mixed mode, a dial to a node that does not speak TLS is repeated
/// without it.
class PeerSocket final : public transport::Socket, private StreamOwner {
 public:
  PeerSocket(Loop& loop, StreamQueue& queue, const Credentials& credentials);

  Result<> accept(uv_stream_t* listener) { return stream_->accept(listener); }
  Result<> dial(const Address& to);
  Address remote() const { return stream_->remote(); }

  void serve(transport::Connection& connection) override { connection_ = &connection; }
  Bytes& output() override { return stream_->output(); }
  void touch() override { stream_->touch(); }
  void splice(std::size_t at, const Slice& value) override { stream_->splices().add(at, value); }
  std::size_t unsent() const override { return stream_->unsent(); }
  std::size_t unacknowledged() const override { return stream_->unacknowledged(); }
  transport::Packets packets() const override { return stream_->packets(); }
  std::uint64_t transport_bytes() override;
  void close_when_sent() override { stream_->close_when_sent(); }
  bool has_begun_tls() const override { return stream_->uses_tls() && stream_->descriptor() >= 0; }
  std::optional<NodeId> proven_id() const override;
  bool is_allowed() const override;
  std::vector<std::string> unused_keys() const override;

 private:
  std::optional<security::TlsContext> tls_context() override { return credentials_.for_peers(); }
  bool is_peer() const override { return true; }
  void on_connected() override { connection_->on_connected(); }
  void on_bytes(BytesView bytes) override;
  void on_taken(std::size_t bytes) override { taken_bytes_ += bytes; }
  /// One loop iteration may produce hundreds of messages for a peer.
  std::size_t kept_output_bytes() const override { return 128 * 1024; }
  /// About one Ethernet packet.
  std::size_t gathered_bytes() const override { return 1400; }
  void on_broken(std::string_view why) override;

  void open_stream();
  void refuse_plain(BytesView first_bytes);
  bool dialled_node_lacks_tls() const;

  Loop& loop_;
  StreamQueue& queue_;
  const Credentials& credentials_;
  transport::Connection* connection_ = nullptr;
  bool plain_ = false;  ///< admitted without TLS
  NetworkBytes network_bytes_;
  std::uint64_t taken_bytes_{};  ///< of plaintext
  std::uint64_t transport_bytes_{};
  std::optional<Stream> stream_;
};

}  // namespace starling::runtime
