#include "runtime/net/datagrams.hpp"

#include <fmt/format.h>

#include <utility>

#include "base/address_kind.hpp"
#include "runtime/net/listen_error.hpp"
#include "runtime/net/packets.hpp"
#include "runtime/net/sockaddr.hpp"

namespace starling::runtime {

Datagrams::Datagrams(Loop& loop, EventSink& sink, Log& log, Credentials& credentials)
    : loop_(loop), sink_(sink), log_(log), credentials_(credentials), udp_([&loop](uv_udp_t* udp) {
        return uv_udp_init(loop.get(), udp);
      }) {
  udp_->data = this;
  load_keys();
  credentials.subscribe([this] { load_keys(); });
}

void Datagrams::load_keys() {
  std::vector<security::GossipCipher::Key> keys;
  for (const security::ClusterKey& key : credentials_.keys()) keys.push_back(key.gossip_key());
  cipher_.set_keys(std::move(keys));
}

Result<> Datagrams::listen(const Address& at) {
  const SockAddr address(at);
  ipv6_ = address.family() == AF_INET6;
  int error = uv_udp_bind(udp_.get(), address.get(), 0);
  if (error == 0) {
    error = uv_udp_recv_start(
        udp_.get(),
        [](uv_handle_t* handle, std::size_t, uv_buf_t* buffer) {
          *buffer = static_cast<Loop*>(handle->loop->data)->read_buffer();
        },
        [](uv_udp_t* udp, ssize_t count, const uv_buf_t* buffer, const sockaddr* from, unsigned) {
          auto* self = static_cast<Datagrams*>(udp->data);
          if (self == nullptr || from == nullptr || count <= 0) return;
          self->arrived(to_address(from), BytesView(buffer->base, static_cast<std::size_t>(count)));
        });
  }
  if (error != 0) return std::unexpected(cannot_listen(at, "peers", error));
  return {};
}

void Datagrams::send(const Address& to, BytesView bytes) {
  if (credentials_.mode() != SecurityMode::secured) transmit(to, bytes);
  if (credentials_.mode() == SecurityMode::open) return;
  cipher_.send(to, bytes, loop_.now(), packets_);
  transmit_packets();
}

void Datagrams::transmit_packets() {
  for (const auto& packet : packets_) transmit(packet.to, packet.bytes);
  packets_.clear();
}

void Datagrams::transmit(const Address& to, BytesView bytes) {
  const uv_buf_t buffer = uv_buf_init(const_cast<char*>(bytes.data()), static_cast<unsigned>(bytes.size()));
  const SockAddr address = ipv6_ ? SockAddr::of_ipv6(to) : SockAddr(to);
  if (uv_udp_try_send(udp_.get(), &buffer, 1, address.get()) < 0) ++dropped_;
 else sent_bytes_ += ip_header_bytes(is_v4(to)) + udp_header_bytes + bytes.size();
}

void Datagrams::arrived(const Address& from, BytesView bytes) {
  using Verdict = security::GossipCipher::Verdict;
  if (credentials_.mode() == SecurityMode::open) return sink_.handle(port::DatagramArrived{from, Bytes(bytes)});
  auto [verdict, datagram] = cipher_.receive(from, bytes, loop_.now(), packets_);
  transmit_packets();
  if (verdict == Verdict::unreadable) return on_unreadable(from, bytes);
  last_authentic_ = from;
  if (unreadable_from_ == from) unreadable_from_ = {};
  if (verdict == Verdict::replayed) {
    ++replayed_;
    replayed_from_ = from;
  }
  if (verdict != Verdict::accepted) return;
  if (last_plain_.from == from && last_plain_.bytes == datagram) return last_plain_.bytes.clear();
  sink_.handle(port::DatagramArrived{from, std::move(datagram)});
}

void Datagrams::on_unreadable(const Address& from, BytesView bytes) {
  if (credentials_.mode() == SecurityMode::mixed) {
    last_plain_ = {from, Bytes(bytes)};
    return sink_.handle(port::DatagramArrived(last_plain_));
  }
  ++refused_;
  if (from != last_authentic_) unreadable_from_ = from;
}

void Datagrams::tick() {
  last_authentic_ = {};
  if (const Address from = std::exchange(unreadable_from_, {}); from && warnings_.admit(loop_.now()))
    log_.warning(fmt::format("gossip from {} refused: it is not encrypted with the cluster key {}; {} refused so far",
                             to_string(from), security::fingerprints(credentials_.keys()), refused_));
  if (const Address from = std::exchange(replayed_from_, {}); from && warnings_.admit(loop_.now()))
    log_.warning(fmt::format("gossip from {} refused: it was replayed, or duplicated by the network; {} so far",
                             to_string(from), replayed_));
}

}  // namespace starling::runtime
