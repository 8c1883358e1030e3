#include "atomic/program_replies.hpp"

#include <algorithm>
#include <functional>

#include "base/hash.hpp"

namespace starling::atomic {

namespace {

constexpr std::size_t short_reply_bytes_max = 64;
constexpr std::size_t long_replies_bytes_max = std::size_t{16} * 1024;  ///< of one key together
constexpr char whole_mark = 'r';
constexpr char hash_mark = 'h';

Bytes hashed(BytesView replies) { return hash_mark + encode_varint(hash64(replies)); }

}  // namespace

Bytes store_replies(Receipts& receipts, BytesView replies) {
  if (replies.size() > long_replies_bytes_max) return hashed(replies);
  Bytes stored = whole_mark + Bytes(replies);
  if (stored.size() <= short_reply_bytes_max) return stored;
  std::vector<Receipt*> earlier;
  for (Receipt& receipt : receipts.sessions.entries)
    if (receipt.reply.size() > short_reply_bytes_max) earlier.push_back(&receipt);
  std::ranges::sort(earlier, std::greater(), [](const Receipt* one) { return std::pair(one->applied_ms, one); });
  std::size_t bytes = replies.size();
  for (Receipt* receipt : earlier) {
    bytes += receipt->reply.size();
    if (bytes > long_replies_bytes_max) receipt->reply = hashed(BytesView(receipt->reply).substr(1));
  }
  return stored;
}

std::optional<Bytes> recall_replies(const Receipt& receipt, std::span<const Bytes> known) {
  if (receipt.reply.starts_with(whole_mark)) return receipt.reply.substr(1);
  const auto found = std::ranges::find(known, receipt.reply, hashed);
  return found == known.end() ? std::nullopt : std::optional(*found);
}

}  // namespace starling::atomic
