#include "storage/log/vote_copy.hpp"

#include <utility>

#include "base/byte_stream.hpp"
#include "storage/log/frame.hpp"
#include "storage/salvage.hpp"

namespace starling::storage::log {
namespace {

constexpr std::size_t copy_bytes_max = std::size_t{32} * 1024;
/// With more, the note names all keys. It then still fits into one block.
constexpr std::size_t keys_max = 128;
constexpr std::size_t misalignment = 8;

}  // namespace

void append_vote_note(Bytes& out, std::uint64_t mark, std::uint32_t offset, std::span<const Token> keys,
                      BytesView frame) {
  std::vector<TokenRange> ranges;
  if (keys.size() > keys_max)
    ranges.push_back({Token{}, Token{UINT64_MAX}});
  else
    for (const Token key : keys) ranges.push_back({key, key});
  Bytes note = Bytes(frame_header_bytes, '\0') + encode_ranges(ranges);
  seal_frame(note, ~mark, {.proven = offset});
  out += note;
  if (frame.size() <= copy_bytes_max) out.append(misalignment, '\0').append(frame);
}

std::optional<VoteNote> open_vote_note(BytesView bytes, std::uint64_t mark) {
  const auto note = open_frame(bytes, ~mark);
  if (!note) return std::nullopt;
  auto keys = decode_ranges(note->entries);
  if (!keys) return std::nullopt;
  return VoteNote{note->proven, *std::move(keys), bytes.substr(std::min(bytes.size(), note->bytes + misalignment))};
}

}  // namespace starling::storage::log
