#include "topology/ring_chain.hpp"

#include <utility>

#include "base/byte_stream.hpp"

namespace starling::topology {

RingChain::RingChain(const ring::Ring& ring, std::uint64_t hash, std::span<const std::uint64_t> older)
    : newest_(ring.epoch()), hashes_{hash}, named_(1 + ring.ancestors().size()) {
  hashes_.insert(hashes_.end(), ring.ancestors().begin(), ring.ancestors().end());
  hashes_.insert(hashes_.end(), older.begin(), older.end());
}

std::optional<std::uint64_t> RingChain::at(Epoch epoch) const {
  if (epoch > newest_ || newest_.value - epoch.value >= hashes_.size()) return std::nullopt;
  return hashes_[newest_.value - epoch.value];
}

bool RingChain::extend(const RingChain& other) {
  if (hashes_.empty()) return false;
  // A ring's hash covers those of its ancestors. So chains that agree on one epoch agree on all earlier ones.
  Epoch epoch{newest_.value + 1 - hashes_.size()};
  if (other.at(epoch) != hashes_.back()) return false;
  const std::size_t before = hashes_.size();
  while (const auto hash = other.at({--epoch.value})) hashes_.push_back(*hash);
  return hashes_.size() > before;
}

Bytes RingChain::encode() const {
  ByteWriter out(varint_bytes_max + sizeof(std::uint64_t) * hashes_.size());
  out.varint(newest_.value);
  for (const std::uint64_t hash : hashes_) out.fixed64(hash);
  return std::move(out).take();
}

RingChain RingChain::decode(BytesView bytes) {
  ByteReader in(bytes);
  RingChain chain;
  chain.newest_ = {in.varint()};
  while (!in.finished() && !in.failed()) chain.hashes_.push_back(in.fixed64());
  return in.failed() ? RingChain() : chain;
}

}  // namespace starling::topology
