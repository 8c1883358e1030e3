#include "storage/log/name_index.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/byte_stream.hpp"
#include "base/ensure.hpp"

namespace starling::storage::log {

namespace {

constexpr std::uint32_t block_names_max = 64;
constexpr std::uint32_t block_names_min = 4;
/// A larger block is split as soon as its halves have twice the minimum of names.
constexpr std::size_t block_bytes_max = 2048;
/// A node of the map, and the allocator's rounding.
constexpr std::uint64_t block_overhead_bytes = 144;

struct CodedName {
  std::size_t shared{};
  BytesView rest;

  static CodedName read(ByteReader& in) { return {in.varint(), in.sized_bytes()}; }
  void write(ByteWriter& out) const {
    out.varint(shared);
    out.sized_bytes(rest);
  }
};

std::size_t shared_length(BytesView one, BytesView other) {
  return static_cast<std::size_t>(std::ranges::mismatch(one, other).in1 - one.begin());
}

/// The first name of a block that is not below the name sought.
struct NamePosition {
  std::size_t from{}, to{};     ///< its bytes in the block; none at the end
  std::size_t shared_before{};  ///< by the name sought and its predecessor
  CodedName next{};             ///< as it would be coded after the name sought
  bool found{};
};

/// Decodes nothing: a name that shares more with its predecessor than `name` does is below `name` too.
NamePosition find_name(BytesView lower_bound, BytesView coded, BytesView name) {
  std::size_t matched = shared_length(lower_bound, name);
  for (ByteReader in(coded); !in.finished();) {
    const std::size_t from = coded.size() - in.rest().size();
    const CodedName next = CodedName::read(in);
    if (next.shared > matched) continue;
    const BytesView rest = name.substr(next.shared);
    const std::size_t more = shared_length(next.rest, rest);
    if (const int order = next.rest.substr(more, 1).compare(rest.substr(more, 1)); order >= 0)
      return {from, coded.size() - in.rest().size(), matched, {next.shared + more, next.rest.substr(more)}, order == 0};
    matched += more;
  }
  return {coded.size(), coded.size(), matched};
}

/// Returns the names of a block, which have `bytes` in all, as views into `buffer`.
std::vector<BytesView> decode_names(BytesView lower_bound, BytesView coded, std::size_t bytes, Bytes& buffer) {
  resize_for_overwrite(buffer, bytes);
  std::vector<BytesView> names;
  names.reserve(block_names_max);
  char* at = buffer.data();
  const char* previous = lower_bound.data();
  for (ByteReader in(coded); !in.finished();) {
    const auto [shared, rest] = CodedName::read(in);
    ensure(shared + rest.size() <= bytes, "a block counts the bytes of its names");
    bytes -= names.emplace_back(at, shared + rest.size()).size();
    at = std::copy_n(std::exchange(previous, at), shared, at);
    at = std::copy_n(rest.data(), rest.size(), at);
  }
  ensure(bytes == 0, "a block counts only the bytes of its names");
  return names;
}

}  // namespace

void NameIndex::insert(BytesView name) {
  const auto at = blocks_.empty() ? add_block({}) : std::prev(blocks_.upper_bound(name));
  Block& block = at->second;
  const NamePosition position = find_name(at->first, block.coded, name);
  if (position.found) return;
  ByteWriter out(name.size() - position.shared_before + position.next.rest.size() + 8);
  CodedName{position.shared_before, name.substr(position.shared_before)}.write(out);
  if (position.from != position.to) position.next.write(out);
  splice(block, position.from, position.to, std::move(out).take());
  ++size_;
  block.name_bytes += static_cast<std::uint32_t>(name.size());
  if (++block.names >= (block.coded.size() > block_bytes_max ? 4 * block_names_min : block_names_max)) split(at);
}

void NameIndex::erase(BytesView name) {
  if (blocks_.empty()) return;
  const auto at = std::prev(blocks_.upper_bound(name));
  Block& block = at->second;
  const NamePosition position = find_name(at->first, block.coded, name);
  if (!position.found) return;
  ByteReader in(BytesView(block.coded).substr(position.to));
  ByteWriter out(0);
  if (!in.finished()) {
    const CodedName next = CodedName::read(in);
    const std::size_t shared = std::min(position.shared_before, next.shared);
    CodedName{shared, Bytes(name.substr(shared, next.shared - shared)).append(next.rest)}.write(out);
  }
  splice(block, position.from, block.coded.size() - in.rest().size(), std::move(out).take());
  --size_;
  block.name_bytes -= static_cast<std::uint32_t>(name.size());
  if (--block.names < block_names_min && at != blocks_.begin()) dissolve(at);
  if (size_ == 0) dissolve(blocks_.begin());
}

void NameIndex::visit(BytesView low, BytesView high, bool reverse, const Visitor& visit) const {
  const auto is_below_high = [&](BytesView name) { return high.empty() || name < high; };
  if (blocks_.empty() || !is_below_high(low)) return;
  auto at = std::prev(!reverse ? blocks_.upper_bound(low) : high.empty() ? blocks_.end() : blocks_.lower_bound(high));
  Bytes buffer;
  for (; at != blocks_.end() && is_below_high(at->first); reverse ? --at : ++at) {
    std::vector<BytesView> all = decode_names(at->first, at->second.coded, at->second.name_bytes, buffer);
    const std::span names(std::ranges::lower_bound(all, low), std::ranges::partition_point(all, is_below_high));
    if (reverse) std::ranges::reverse(names);
    if ((!names.empty() && !visit(names)) || (reverse && at->first <= low)) return;
  }
}

NameIndex::Blocks::iterator NameIndex::add_block(BytesView lower_bound) {
  const auto at = blocks_.emplace(lower_bound, Block{}).first;
  memory_bytes_ += block_overhead_bytes + lower_bound.size() + at->second.coded.capacity();
  return at;
}

/// Keeps the capacity close to the size, where a string would double it and never shrink.
void NameIndex::splice(Block& block, std::size_t from, std::size_t to, BytesView coded) {
  constexpr std::size_t spare_bytes = 16;
  Bytes& bytes = block.coded;
  const std::size_t size = bytes.size() - (to - from) + coded.size();
  if (size <= bytes.capacity() && bytes.capacity() <= size + size / 4 + 2 * spare_bytes) {
    bytes.replace(from, to - from, coded);
    return;
  }
  Bytes fitted;
  fitted.reserve(size + size / 8 + spare_bytes);
  fitted.append(bytes, 0, from).append(coded).append(bytes, to);
  memory_bytes_ += fitted.capacity() - bytes.capacity();
  bytes.swap(fitted);
}

void NameIndex::split(Blocks::iterator block) {
  auto& [lower_bound, lower] = *block;
  Bytes buffer;
  const BytesView middle = decode_names(lower_bound, lower.coded, lower.name_bytes, buffer)[lower.names / 2];
  const NamePosition position = find_name(lower_bound, lower.coded, middle);
  ByteWriter out(lower.coded.size());
  position.next.write(out);
  out.bytes(BytesView(lower.coded).substr(position.to));
  Block& upper = add_block(middle)->second;
  splice(upper, 0, 0, std::move(out).take());
  splice(lower, position.from, lower.coded.size(), {});
  upper.names = lower.names - lower.names / 2;
  lower.names /= 2;
  lower.name_bytes = static_cast<std::uint32_t>(middle.data() - buffer.data());
  upper.name_bytes = static_cast<std::uint32_t>(buffer.size()) - lower.name_bytes;
}

/// Hands the block's names to its predecessor.
void NameIndex::dissolve(Blocks::iterator block) {
  Bytes buffer;
  const std::vector<BytesView> names =
      decode_names(block->first, block->second.coded, block->second.name_bytes, buffer);
  memory_bytes_ -= block_overhead_bytes + block->first.size() + block->second.coded.capacity();
  size_ -= names.size();
  blocks_.erase(block);
  for (const BytesView name : names) insert(name);
}

}  // namespace starling::storage::log
