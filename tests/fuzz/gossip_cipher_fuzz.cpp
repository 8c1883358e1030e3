#include <array>
#include <set>
#include <string>

#include "fuzz.hpp"
#include "security/gossip_cipher.hpp"

/// A network that forges, damages, replays and misdirects the encrypted gossip of two nodes.
namespace starling::fuzz::gossip_cipher_fuzzer {

namespace {

using security::GossipCipher;

class CipherPair {
 public:
  CipherPair() {
    restart(0);
    restart(1);
  }

  void restart(std::size_t node) {
    ciphers_[node] = {};
    ciphers_[node].set_keys({{1}, {2}});
    accepted_[node].clear();
  }
  void wait() { now_ = now_ + 700ms; }
  void send(std::size_t node) {
    const Bytes datagram = std::to_string(sent_.size());
    sent_.insert(datagram);
    ciphers_[node].send({.port = 1}, datagram, now_, recorded_);
  }
  Bytes recorded(std::size_t back) const {
    return recorded_.empty() ? Bytes() : recorded_[recorded_.size() - 1 - back % recorded_.size()].bytes;
  }
  void replay(std::size_t node, BytesView packet) {
    const Address source{.port = 9};
    const std::size_t before = recorded_.size();
    const auto [verdict, datagram] = ciphers_[node].receive(source, packet, now_, recorded_);
    std::size_t answered = 0;
    for (std::size_t i = before; i < recorded_.size(); ++i)
      if (recorded_[i].to == source) answered += recorded_[i].bytes.size();
    ensure(answered <= packet.size(), "a source is sent more than it sent");
    if (verdict != GossipCipher::Verdict::accepted) return;
    ensure(sent_.contains(datagram), "a datagram is accepted that nobody sent");
    ensure(accepted_[node].insert(datagram).second, "a datagram is accepted twice");
  }
  void forge(std::size_t node, BytesView packet) {
    std::vector<GossipCipher::Packet> answers;
    const auto received = ciphers_[node].receive({.port = 9}, packet, now_, answers);
    ensure(received.verdict == GossipCipher::Verdict::unreadable && answers.empty(), "a forged packet has an effect");
  }

 private:
  Instant now_{1s};
  std::array<GossipCipher, 2> ciphers_;
  std::array<std::set<Bytes>, 2> accepted_;
  std::set<Bytes> sent_;
  std::vector<GossipCipher::Packet> recorded_;
};

}  // namespace

void try_input(BytesView input) {
  CipherPair pair;
  for (Pieces pieces(input); !pieces.empty();) {
    const std::uint8_t how = pieces.byte();
    const std::size_t node = how & 1U;
    Bytes packet = pair.recorded(how >> 4U);
    switch (how >> 1U & 7U) {
      case 0: pair.send(node); break;
      case 1: pair.restart(node); break;
      case 2: pair.wait(); break;
      case 3: pair.forge(node, pieces.chunk()); break;
      case 4:
        if (!packet.empty()) packet[pieces.byte() % packet.size()] ^= 1;
        pair.forge(node, packet);
        break;
      default: pair.replay(node, packet);
    }
  }
}

const Fuzzer fuzzer("gossip_cipher", try_input);

}  // namespace starling::fuzz::gossip_cipher_fuzzer
