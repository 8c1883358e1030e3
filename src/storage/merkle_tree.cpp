#include "storage/merkle_tree.hpp"

#include <algorithm>
#include <bit>
#include <numeric>

#include "base/ensure.hpp"
#include "base/hash.hpp"
#include "base/planted.hpp"
#include "base/prefetch.hpp"
#include "causal/visibility.hpp"

namespace starling::storage {

namespace {

std::uint64_t hash_of(Token token, causal::Dot dot) {
  return hash_words(token.value, dot.actor.value, dot.n);
}

/// So many bits a token inside the partition has.
std::uint32_t token_bits(TokenRange partition) {
  return static_cast<std::uint32_t>(std::bit_width(partition.last.value - partition.first.value));
}

/// 2^bits leaves, each the sum of equally many of these.
template <class Number>
std::vector<Number> joined(const std::vector<Number>& leaves, std::uint32_t bits) {
  std::vector<Number> sums(std::size_t{1} << bits);
  const std::size_t each = leaves.size() >> bits;
  const Number* next = leaves.data();
  for (Number& sum : sums) {
    sum = std::reduce(next, next + each);
    next += each;
  }
  return sums;
}

}  // namespace

TokenRange leaf_tokens(TokenRange partition, std::uint32_t bits, std::size_t leaf) {
  ensure(bits <= token_bits(partition) && leaf >> bits == 0, "a leaf of this partition");
  const auto width = token_bits(partition) - bits;
  if (width == 64) return partition;
  const std::uint64_t first = std::uint64_t{leaf} << width;
  const std::uint64_t last = first + ((std::uint64_t{1} << width) - 1);
  const auto place = [&](std::uint64_t offset) {
    return Token{partition.first.value + std::min(offset, partition.last.value - partition.first.value)};
  };
  return {place(first), place(last)};
}

RowShare share_of(Token token, const causal::Object& object) {
  RowShare share{.spent = object.siblings.empty() ? 1U : 0U};
  bool may_expire = false;
  for (const causal::Sibling& sibling : object.siblings) {
    if (sibling.tombstone) share.spent = 1;
    if (sibling.tombstone && !planted(Bug::tombstone_counted)) continue;
    share.sum += hash_of(token, sibling.dot);
    may_expire |= sibling.expires != 0 || causal::is_touch(sibling);
    ++share.live;
  }
  if (may_expire) share.expiry = causal::next_expiry(object);
  return share;
}

RowShare share_of(Token token, causal::Dot only, bool tombstone) {
  if (tombstone && !planted(Bug::tombstone_counted)) return {.spent = 1};
  return {.sum = hash_of(token, only), .live = 1, .spent = tombstone ? 1U : 0U};
}

MerkleTree::MerkleTree(TokenRange partition) : MerkleTree(partition, std::min(bits_max, token_bits(partition))) {}

MerkleTree::MerkleTree(TokenRange partition, std::uint32_t bits)
    : partition_(partition), bits_(bits), sums_(std::size_t{1} << bits_), spent_rows_(sums_.size()) {}

std::optional<MerkleTree> MerkleTree::read(ByteReader& in) {
  constexpr std::size_t leaf_bytes_min = 9;
  const TokenRange partition{Token{in.fixed64()}, Token{in.fixed64()}};
  const std::uint64_t live = in.varint();
  const std::size_t leaves = in.count(leaf_bytes_min);
  const auto bits = static_cast<std::uint32_t>(std::bit_width(leaves)) - 1;
  if (partition.first > partition.last || !std::has_single_bit(leaves) ||
      bits > std::min(bits_max, token_bits(partition)))
    return std::nullopt;
  MerkleTree tree(partition, bits);
  tree.live_ = live;
  for (std::size_t leaf = 0; leaf < leaves; ++leaf) {
    tree.root_ += tree.sums_[leaf] = in.fixed64();
    tree.spent_ += tree.spent_rows_[leaf] = static_cast<std::uint32_t>(in.varint());
  }
  return in.failed() ? std::nullopt : std::optional(std::move(tree));
}

void MerkleTree::write(ByteWriter& out) const {
  out.fixed64(partition_.first.value);
  out.fixed64(partition_.last.value);
  out.varint(live_);
  out.varint(sums_.size());
  for (std::size_t leaf = 0; leaf < sums_.size(); ++leaf) {
    out.fixed64(sums_[leaf]);
    out.varint(spent_rows_[leaf]);
  }
}

std::size_t MerkleTree::leaf_of(Token token) const {
  ensure(partition_.contains(token), "a token of this partition");
  const auto width = token_bits(partition_) - bits_;
  return width == 64 ? 0 : (token.value - partition_.first.value) >> width;
}

void MerkleTree::change(Token token, const RowShare& before, const RowShare& after) {
  const std::size_t leaf = leaf_of(token);
  sums_[leaf] += after.sum - before.sum;
  if (after.spent != before.spent) spent_rows_[leaf] += after.spent - before.spent;
  root_ += after.sum - before.sum;
  live_ += std::uint64_t{after.live} - before.live;
  spent_ += std::uint64_t{after.spent} - before.spent;
  if (after.expiry == 0) return;
  deadlines_.resize(sums_.size(), no_deadline);
  deadlines_[leaf] = std::min(deadlines_[leaf], after.expiry);
}

void MerkleTree::expect(Token token) const {
  if (partition_.contains(token)) prefetch(&sums_[leaf_of(token)], 1);
}

void MerkleTree::fit() {
  while (bits_ > bits_min && live_ <= live_per_leaf << (bits_ - 1)) --bits_;
  sums_ = joined(sums_, bits_);
  spent_rows_ = joined(spent_rows_, bits_);
  if (!has_deadlines()) return;
  const auto finer = std::exchange(deadlines_, std::vector<std::uint64_t>(sums_.size()));
  const std::size_t each = finer.size() >> bits_;
  for (std::size_t leaf = 0; leaf < deadlines_.size(); ++leaf)
    deadlines_[leaf] = std::ranges::min(std::span(finer).subspan(leaf * each, each));
}

bool MerkleTree::outgrown() const {
  return bits_ < std::min(bits_max, token_bits(partition_)) && live_ > live_per_leaf_max << bits_;
}

std::vector<std::uint64_t> MerkleTree::fold(std::uint32_t bits) const { return joined(sums_, std::min(bits, bits_)); }

std::optional<TokenRange> MerkleTree::next_spent(Token from) const {
  if (spent_ == 0) return std::nullopt;
  const auto begin = spent_rows_.begin() + static_cast<std::ptrdiff_t>(leaf_of(from));
  const auto first = std::find_if(begin, spent_rows_.end(), [](std::uint32_t rows) { return rows != 0; });
  if (first == spent_rows_.end()) return std::nullopt;
  const auto end = std::find(first, spent_rows_.end(), 0U);
  const auto tokens = [this](auto leaf) {
    return leaf_tokens(partition_, bits_, static_cast<std::size_t>(leaf - spent_rows_.begin()));
  };
  return TokenRange{std::max(from, tokens(first).first), tokens(end - 1).last};
}

std::optional<TokenRange> MerkleTree::next_expired(Token from, std::uint64_t due) const {
  if (from > partition_.last) return std::nullopt;
  for (std::size_t leaf = leaf_of(std::max(from, partition_.first)); leaf < deadlines_.size(); ++leaf)
    if (deadlines_[leaf] <= due) return leaf_tokens(partition_, bits_, leaf);
  return std::nullopt;
}

void MerkleTree::write_deadlines(ByteWriter& out) const {
  for (const std::uint64_t deadline : deadlines_)
    out.fixed64(planted(Bug::deadlines_not_saved) ? no_deadline : deadline);
}

void MerkleTree::read_deadlines(ByteReader& in) {
  deadlines_.resize(sums_.size());
  for (std::uint64_t& deadline : deadlines_) deadline = in.fixed64();
}

}  // namespace starling::storage
