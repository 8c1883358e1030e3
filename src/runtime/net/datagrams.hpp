#pragma once

#include <vector>

#include "base/address.hpp"
#include "base/bytes.hpp"
#include "base/error.hpp"
#include "runtime/auth/credentials.hpp"
#include "runtime/log/log.hpp"
#include "runtime/log/log_limit.hpp"
#include "runtime/loop/event_sink.hpp"
#include "runtime/loop/handle.hpp"
#include "runtime/loop/loop.hpp"
#include "security/gossip_cipher.hpp"

namespace starling::runtime {

/// Gossip's datagrams, on the same address as the peer port. One that cannot be sent at once is
/// dropped: that is what a datagram is.
///
/// A secured node sends and accepts only encrypted datagrams. A node in mixed mode sends each one both plain and
/// encrypted, so that open and secured nodes hear it, and accepts either.
class Datagrams {
 public:
  Datagrams(Loop& loop, EventSink& sink, Log& log, Credentials& credentials);

  Result<> listen(const Address& at);
  void send(const Address& to, BytesView bytes);
  /// Logs refusals. Call it a few times per second.
  void tick();

  /// Returns the bytes sent, with encryption and UDP and IP headers.
  std::uint64_t sent_bytes() const { return sent_bytes_; }
  std::uint64_t dropped() const { return dropped_; }
  /// Returns how many datagrams a secured node has refused as plain, damaged or under another key.
  std::uint64_t refused() const { return refused_; }
  std::uint64_t replayed() const { return replayed_; }

 private:
  void load_keys();
  void transmit(const Address& to, BytesView bytes);
  void transmit_packets();
  void arrived(const Address& from, BytesView bytes);
  void on_unreadable(const Address& from, BytesView bytes);

  Loop& loop_;
  EventSink& sink_;
  Log& log_;
  const Credentials& credentials_;
  security::GossipCipher cipher_;
  std::vector<security::GossipCipher::Packet> packets_;
  port::DatagramArrived last_plain_;  ///< in mixed mode; its encrypted copy is dropped
  /// A node with two keys, or in mixed mode, sends unreadable copies next to readable ones. Those are not logged.
  Address last_authentic_, unreadable_from_;
  Address replayed_from_;
  LogLimit warnings_{2, 1min};
  bool ipv6_ = false;
  Handle<uv_udp_t> udp_;
  std::uint64_t sent_bytes_ = 0;
  std::uint64_t dropped_ = 0;
  std::uint64_t refused_ = 0;
  std::uint64_t replayed_ = 0;
};

}  // namespace starling::runtime
