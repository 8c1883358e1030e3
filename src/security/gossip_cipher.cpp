#include "security/gossip_cipher.hpp"

#include <sodium.h>

#include <algorithm>
#include <bit>
#include <limits>
#include <optional>

#include "base/byte_order.hpp"
#include "base/ensure.hpp"
#include "security/random.hpp"

namespace starling::security {

namespace {

/// The random part of the 24-byte nonce; the rest is zero. A collision takes about 2^64 packets under one key.
constexpr std::size_t gossip_nonce_bytes = 16;
constexpr std::size_t gossip_header_bytes = 20;
constexpr std::size_t gossip_tag_bytes = crypto_aead_xchacha20poly1305_ietf_ABYTES;
static_assert(GossipCipher::overhead_bytes == gossip_nonce_bytes + gossip_header_bytes + gossip_tag_bytes);

constexpr std::uint32_t replay_window = 64;
/// Longer than any probe waits for its answer.
constexpr Duration repeatable_for = 2s;
constexpr std::size_t repeatable_max = 1024;
constexpr int repeats_max = 2;

using GossipNonce = std::array<std::uint8_t, crypto_aead_xchacha20poly1305_ietf_NPUBBYTES>;

std::uint64_t random_gossip_id() {
  std::array<std::uint8_t, 8> bytes{};
  fill_random(bytes);
  return std::bit_cast<std::uint64_t>(bytes);
}

template <class Number>
Number take_little_endian(BytesView& bytes) {
  Number number{};
  for (std::size_t i = 0; i < sizeof number; ++i) number |= Number{static_cast<std::uint8_t>(bytes[i])} << (8 * i);
  bytes.remove_prefix(sizeof number);
  return number;
}

std::optional<Bytes> decrypt_gossip(const GossipCipher::Key& key, BytesView packet) {
  if (packet.size() < GossipCipher::overhead_bytes) return std::nullopt;
  GossipNonce nonce{};
  std::copy_n(packet.begin(), gossip_nonce_bytes, nonce.begin());
  packet.remove_prefix(gossip_nonce_bytes);
  Bytes plain(packet.size() - gossip_tag_bytes, '\0');
  if (crypto_aead_xchacha20poly1305_ietf_decrypt(reinterpret_cast<unsigned char*>(plain.data()), nullptr, nullptr,
                                                 reinterpret_cast<const unsigned char*>(packet.data()), packet.size(),
                                                 nullptr, 0, nonce.data(), key.data()) != 0)
    return std::nullopt;
  return plain;
}

/// Returns the entry for `id` and whether it is new. A full table drops its least recently used entry.
template <class Table>
auto find_or_add_channel(Table& table, const typename Table::key_type& id) {
  if (table.size() >= GossipCipher::channels_max && !table.contains(id))
    table.erase(std::ranges::min_element(table, {}, [](const auto& entry) { return entry.second.used; }));
  return table.try_emplace(id);
}

}  // namespace

bool GossipCipher::Incoming::is_spent(std::uint32_t counter) const {
  if (counter > highest) return false;
  return highest - counter >= replay_window || (window >> (highest - counter) & 1U) != 0;
}

void GossipCipher::Incoming::spend(std::uint32_t counter) {
  if (counter > highest) {
    window = counter - highest < replay_window ? window << (counter - highest) : 0;
    highest = counter;
  }
  window |= std::uint64_t{1} << (highest - counter);
}

void GossipCipher::set_keys(std::vector<Key> keys) {
  ensure(sodium_init() >= 0, "libsodium cannot be initialised");
  keys_ = std::move(keys);
}

Bytes GossipCipher::encrypt(const Key& key, const Header& header, BytesView datagram) {
  GossipNonce nonce{};
  fill_random(std::span(nonce).first(gossip_nonce_bytes));
  Bytes packet(nonce.begin(), nonce.begin() + gossip_nonce_bytes);
  append_little_endian(packet, header.channel, sizeof header.channel);
  append_little_endian(packet, header.ticket, sizeof header.ticket);
  append_little_endian(packet, header.counter, sizeof header.counter);
  packet += datagram;
  packet.append(gossip_tag_bytes, '\0');
  auto* text = reinterpret_cast<unsigned char*>(packet.data()) + gossip_nonce_bytes;
  crypto_aead_xchacha20poly1305_ietf_encrypt(text, nullptr, text, gossip_header_bytes + datagram.size(), nullptr, 0,
                                             nullptr, nonce.data(), key.data());
  return packet;
}

void GossipCipher::emit(const Sent& sent, std::vector<Packet>& out) const {
  for (const Key& key : keys_) out.push_back({sent.to, encrypt(key, sent.header, sent.datagram)});
}

void GossipCipher::forget_old(Instant now) {
  while (!recent_.empty() && (recent_.size() > repeatable_max || now - recent_.front().at > repeatable_for))
    recent_.pop_front();
}

void GossipCipher::send(const Address& to, BytesView datagram, Instant now, std::vector<Packet>& out) {
  if (datagram.empty()) return;
  const auto [entry, is_new] = find_or_add_channel(outgoing_, to);
  Outgoing& channel = entry->second;
  if (is_new || channel.last.counter == std::numeric_limits<std::uint32_t>::max())
    channel.last = {.channel = random_gossip_id()};
  ++channel.last.counter;
  channel.used = now;
  recent_.push_back({.to = to, .header = channel.last, .datagram = Bytes(datagram), .at = now});
  emit(recent_.back(), out);
  forget_old(now);
}

GossipCipher::Received GossipCipher::receive(const Address& from, BytesView packet, Instant now,
                                             std::vector<Packet>& out) {
  for (const Key& key : keys_) {
    const auto plain = decrypt_gossip(key, packet);
    if (!plain) continue;
    BytesView rest = *plain;
    const Header header{.channel = take_little_endian<std::uint64_t>(rest),
                        .ticket = take_little_endian<std::uint64_t>(rest),
                        .counter = take_little_endian<std::uint32_t>(rest)};
    if (rest.empty()) {
      forget_old(now);
      on_challenge(header, out);
      return {Verdict::handled, {}};
    }
    const Verdict verdict = on_datagram(from, key, header, now, out);
    return {verdict, verdict == Verdict::accepted ? Bytes(rest) : Bytes()};
  }
  return {Verdict::unreadable, {}};
}

/// Ignores the challenge's source, because a host with several addresses may answer from any of them. The repeated
/// datagram keeps its counter, so a receiver that already has it drops it.
void GossipCipher::on_challenge(const Header& challenge, std::vector<Packet>& out) {
  const auto sent = std::ranges::find_if(recent_, [&](const Sent& one) {
    return one.header.channel == challenge.channel && one.header.counter == challenge.counter;
  });
  if (sent == recent_.end() || sent->header.ticket == challenge.ticket || sent->repeats == repeats_max) return;
  if (const auto channel = outgoing_.find(sent->to); channel != outgoing_.end())
    channel->second.last.ticket = challenge.ticket;
  sent->header.ticket = challenge.ticket;
  ++sent->repeats;
  emit(*sent, out);
}

GossipCipher::Verdict GossipCipher::on_datagram(const Address& from, const Key& key, const Header& header, Instant now,
                                                std::vector<Packet>& out) {
  const auto [entry, is_new] = find_or_add_channel(incoming_, header.channel);
  Incoming& channel = entry->second;
  if (is_new) channel.ticket = random_gossip_id() | 1U;  // a sender without a ticket sends zero
  if (channel.is_spent(header.counter)) return keys_.size() > 1 ? Verdict::handled : Verdict::replayed;
  if (header.ticket != channel.ticket) {
    out.push_back({from, encrypt(key, {header.channel, channel.ticket, header.counter}, {})});
    return Verdict::handled;
  }
  channel.spend(header.counter);
  channel.used = now;
  return Verdict::accepted;
}

}  // namespace starling::security
