#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "base/address.hpp"
#include "base/bytes.hpp"
#include "base/time.hpp"

namespace starling::security {

/// Encrypts gossip with XChaCha20-Poly1305 and refuses replays, without sockets or synchronised clocks.
///
/// A packet is a random nonce followed by the encryption of `channel, ticket, counter, datagram`. The sender picks a
/// random channel for each destination and numbers its datagrams. The receiver picks a random ticket for each channel,
/// and accepts each number once, with that ticket only. A recorded packet is therefore useless at another node and
/// after a restart. A packet with a wrong ticket is answered by a challenge: a packet with the right ticket and no
/// datagram. The sender then repeats the datagram, so first contact costs a round trip and loses nothing.
///
/// Addresses are not authenticated. Whoever can relay challenges can therefore divert a datagram to another holder of
/// the key, but only in the two seconds for which its sender repeats it, and never twice to one run of a node.
///
/// A node with several keys sends one copy under each, because it cannot know when a peer drops one.
class GossipCipher {
 public:
  using Key = std::array<std::uint8_t, 32>;

  /// A datagram of 1,400 bytes still fits an Ethernet frame over IPv6.
  static constexpr std::size_t overhead_bytes = 52;
  /// Bounds both the destinations and the senders that are remembered. A forgotten one costs another challenge.
  static constexpr std::size_t channels_max = 4096;

  struct Packet {
    Address to;
    Bytes bytes;
  };
  enum class Verdict : std::uint8_t {
    accepted,    ///< the datagram is authentic and new
    handled,     ///< authentic, with nothing to deliver: a challenge, its cause, or a copy under another key
    replayed,    ///< authentic, but seen before or too old
    unreadable,  ///< plain, damaged or under an unknown key
  };
  struct Received {
    Verdict verdict{};
    Bytes datagram;  ///< if accepted
  };

  /// Replaces the keys. Channels stay valid.
  void set_keys(std::vector<Key> keys);
  /// Appends the packets that carry `datagram` to `out`. An empty datagram is dropped.
  void send(const Address& to, BytesView datagram, Instant now, std::vector<Packet>& out);
  /// Judges a packet, and appends any challenge or repeated datagram to `out`. A challenge is never larger than its
  /// cause, and a datagram is repeated only to its first destination.
  Received receive(const Address& from, BytesView packet, Instant now, std::vector<Packet>& out);

  /// Returns the number of destinations and senders remembered.
  std::size_t channels() const { return outgoing_.size() + incoming_.size(); }

 private:
  struct Header {
    std::uint64_t channel{};
    std::uint64_t ticket{};
    std::uint32_t counter{};
  };
  struct Outgoing {
    Header last;
    Instant used;
  };
  struct Incoming {
    std::uint64_t ticket{};
    std::uint32_t highest{};
    std::uint64_t window{};  ///< bit n: `highest - n` was accepted
    Instant used;            ///< by an accepted datagram, so that replays evict only each other

    bool is_spent(std::uint32_t counter) const;
    void spend(std::uint32_t counter);
  };
  /// A recent datagram, kept in case it is challenged.
  struct Sent {
    Address to;
    Header header;
    Bytes datagram;
    Instant at;
    int repeats = 0;
  };

  static Bytes encrypt(const Key& key, const Header& header, BytesView datagram);
  void emit(const Sent& sent, std::vector<Packet>& out) const;
  void forget_old(Instant now);
  void on_challenge(const Header& challenge, std::vector<Packet>& out);
  Verdict on_datagram(const Address& from, const Key& key, const Header& header, Instant now, std::vector<Packet>& out);

  std::vector<Key> keys_;
  std::map<Address, Outgoing> outgoing_;
  std::map<std::uint64_t, Incoming> incoming_;  ///< by channel
  std::deque<Sent> recent_;
};

}  // namespace starling::security
