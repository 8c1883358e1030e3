#pragma once

#include "links/link.hpp"
#include "runtime/net/stream.hpp"

namespace starling::runtime {

/// The TCP connection under a link to another node.
class PeerSocket final : public links::Socket, private StreamOwner {
 public:
  PeerSocket(Loop& loop, StreamQueue& queue) : stream_(loop, queue, *this) {}

  Result<> accept(uv_stream_t* listener) { return stream_.accept(listener); }
  Result<> dial(const Address& to) { return stream_.connect(to); }
  Address remote() const { return stream_.remote(); }

  void serve(links::Link& link) override { link_ = &link; }
  Bytes& output() override { return stream_.output(); }
  void touch() override { stream_.touch(); }
  std::size_t unsent() const override { return stream_.unsent(); }
  std::size_t unacknowledged() const override { return stream_.unacknowledged(); }
  links::Packets packets() const override { return stream_.packets(); }
  void close_when_sent() override { stream_.close_when_sent(); }

 private:
  void on_connected() override { link_->on_connected(); }
  void on_bytes(BytesView bytes) override { link_->on_bytes(bytes); }
  /// One loop iteration may produce hundreds of messages for a peer.
  std::size_t kept_output_bytes() const override { return 128 * 1024; }
  /// About one Ethernet packet.
  std::size_t gathered_bytes() const override { return 1400; }
  void on_broken(std::string_view why) override { link_->on_broken(why); }

  links::Link* link_ = nullptr;
  Stream stream_;
};

}  // namespace starling::runtime
