#include "atomic/register.hpp"

#include <algorithm>
#include <utility>

#include "atomic/retired_receipts.hpp"
#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "causal/visibility.hpp"
#include "format/register_head.hpp"

namespace starling::atomic {

namespace {

/// Sibling flag of a proposal, for Register::has_expired. It is causal::keep_flag, which only plain keys need.
constexpr std::uint32_t expired_flag = 1U << 1;

Bytes encode_receipts_and_queue(const Register& state) {
  ByteWriter out(encode(state.receipts), 0);
  for (const Waiter& waiter : state.queue) {
    out.sized_bytes(waiter.value);
    out.varint(waiter.expires);
  }
  return std::move(out).take();
}

bool decode_receipts_and_queue(BytesView bytes, Register& state) {
  ByteReader in(bytes);
  state.receipts = format::read_receipts(in);
  while (!in.finished() && !in.failed()) state.queue.push_back({Bytes(in.sized_bytes()), in.varint()});
  return in.finished();
}

Result<Register> from_sibling(const causal::Sibling& sibling, Decoding decoding) {
  ByteReader in(sibling.value);
  const format::RegisterHead head = format::read_register_head(in);
  Register state{.ballot = {head.epoch, sibling.hlc},
                 .version = head.version,
                 .expires = sibling.expires,
                 .retiring = head.retiring,
                 .type = head.type,
                 .has_expired = !head.has_value && (sibling.flags & expired_flag) != 0};
  for (const auto& [fingerprint, version, counter] : head.short_receipts)
    state.receipts.add(from_wire({fingerprint, version, counter}));
  if (!head.retiring) in.require(decode_receipts_and_queue(head.receipts_and_queue, state));
  if (head.has_value) {
    BytesView stored = in.sized_bytes();
    if (decoding == Decoding::without_value) stored = {};
    auto original =
        head.compressed && !stored.empty() ? decompress(stored, wire::atomic_value_bytes_max) : Result<Bytes>(stored);
    if (!original) return std::unexpected(std::move(original.error()));
    state.value = *std::move(original);
  }
  in.require(state.value || state.queue.empty());
  if (!in.finished()) return fail(ErrorCode::malformed, "the row of an atomic key cannot be decoded");
  return state;
}

}  // namespace

bool outranks(Ballot a, Ballot b) { return planted(Bug::ballot_without_version) ? a.round > b.round : a > b; }

causal::Sibling to_sibling(const Register& state, bool may_compress, CompressionTotals* totals) {
  ensure(state.queue.empty() || (state.value && !state.retiring), "values wait only for a key that exists");
  ensure(state.type == ValueType::string || (state.value && !state.retiring), "0.4.0 has only strings");
  const BytesView original = state.value ? BytesView(*state.value) : BytesView();
  may_compress &= !state.retiring && original.size() <= wire::atomic_value_bytes_max;
  const auto compressed = may_compress ? compress(original) : std::nullopt;
  const BytesView value = compressed ? BytesView(*compressed) : original;
  if (totals != nullptr) totals->add(original.size(), value.size());
  const Bytes middle = state.retiring ? Bytes() : encode_receipts_and_queue(state);
  const format::RegisterHead head{
      .epoch = state.ballot.epoch,
      .version = state.version,
      .retiring = state.retiring,
      .short_receipts = state.retiring ? short_receipts(state) : std::vector<format::ShortReceipt>(),
      .receipts_and_queue = middle,
      .has_value = state.value.has_value(),
      .type = state.type,
      .compressed = compressed.has_value()};
  ByteWriter out((5 + 3 * head.short_receipts.size()) * varint_bytes_max + middle.size() + value.size());
  format::write_register_head(out, head);
  if (state.value) out.sized_bytes(value);
  return {.dot = {},
          .flags = !state.value && state.has_expired ? expired_flag : 0,
          .hlc = state.ballot.round,
          .value = std::move(out).take(),
          .expires = state.expires};
}

causal::Sibling tombstone_of(const Register& state, std::uint64_t round) {
  return {.tombstone = true, .flags = state.has_expired ? causal::expiry_flag : 0, .hlc = round, .request = round};
}

Ballot ballot_of(const causal::Sibling& proposal) { return {format::register_epoch(proposal.value), proposal.hlc}; }

std::uint64_t version_of(const causal::Sibling& proposal) {
  ByteReader in(proposal.value);
  return format::read_register_head(in).version;
}

const causal::Sibling* top_sibling(const causal::Object& row) {
  const causal::Sibling* top = nullptr;
  for (const causal::Sibling& sibling : row.siblings)
    if (!sibling.tombstone && (top == nullptr || outranks(ballot_of(sibling), ballot_of(*top)))) top = &sibling;
  return top;
}

bool shows_expiry(const causal::Object& row) {
  if (const causal::Sibling* top = top_sibling(row)) {
    ByteReader in(top->value);
    return format::read_register_head(in).has_value || (top->flags & expired_flag) != 0;
  }
  return !row.siblings.empty() &&
         (std::ranges::max(row.siblings, {}, &causal::Sibling::hlc).flags & causal::expiry_flag) != 0;
}

Result<Register> top_of(const causal::Object& row, Decoding decoding) {
  const causal::Sibling* top = top_sibling(row);
  return top == nullptr ? Register{} : from_sibling(*top, decoding);
}

}  // namespace starling::atomic
