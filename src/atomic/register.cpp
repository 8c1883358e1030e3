#include "atomic/register.hpp"

#include <utility>

#include "atomic/retired_receipts.hpp"
#include "base/ensure.hpp"
#include "base/planted.hpp"

namespace starling::atomic {

namespace {

// storage/outline.cpp reads these formats too.
constexpr std::uint8_t retiring_format = 1;
constexpr std::uint8_t register_format = 2;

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
  state.receipts = read_receipts(in);
  while (!in.finished() && !in.failed()) state.queue.push_back({Bytes(in.sized_bytes()), in.varint()});
  return in.finished();
}

Result<Register> from_sibling(const causal::Sibling& sibling) {
  ByteReader in(sibling.value);
  const std::uint8_t format = in.byte();
  Register state{.ballot = {Epoch{in.varint()}, sibling.hlc}, .version = in.varint(), .expires = sibling.expires};
  if (format == retiring_format)
    read_retiring(in, state);
  else
    in.require(format == register_format && decode_receipts_and_queue(in.sized_bytes(), state));
  if (in.byte() != 0) state.value = in.sized_bytes();
  in.require(state.value || state.queue.empty());
  if (!in.finished()) return fail(ErrorCode::malformed, "the row of an atomic key cannot be decoded");
  return state;
}

}  // namespace

bool outranks(Ballot a, Ballot b) { return planted(Bug::ballot_without_version) ? a.round > b.round : a > b; }

causal::Sibling to_sibling(const Register& state) {
  ensure(state.queue.empty() || (state.value && !state.retiring), "values wait only for a key that exists");
  const Bytes middle = state.retiring ? encode_retiring(state) : encode_receipts_and_queue(state);
  ByteWriter out(5 * varint_bytes_max + middle.size() + (state.value ? state.value->size() : 0));
  out.byte(state.retiring ? retiring_format : register_format);
  out.varint(state.ballot.epoch.value);
  out.varint(state.version);
  state.retiring ? out.bytes(middle) : out.sized_bytes(middle);
  out.byte(state.value ? 1 : 0);
  if (state.value) out.sized_bytes(*state.value);
  return {.dot = {}, .hlc = state.ballot.round, .value = std::move(out).take(), .expires = state.expires};
}

Ballot ballot_of(const causal::Sibling& proposal) {
  ByteReader in(proposal.value);
  in.byte();  // format
  return {Epoch{in.varint()}, proposal.hlc};
}

const causal::Sibling* top_sibling(const causal::Object& row) {
  const causal::Sibling* top = nullptr;
  for (const causal::Sibling& sibling : row.siblings)
    if (!sibling.tombstone && (top == nullptr || outranks(ballot_of(sibling), ballot_of(*top)))) top = &sibling;
  return top;
}

Result<Register> top_of(const causal::Object& row) {
  const causal::Sibling* top = top_sibling(row);
  return top == nullptr ? Register{} : from_sibling(*top);
}

}  // namespace starling::atomic
