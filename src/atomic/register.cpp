#include "atomic/register.hpp"

#include <utility>

#include "atomic/receipt.hpp"
#include "base/planted.hpp"

namespace starling::atomic {

namespace {

constexpr std::uint8_t register_format = 1;  ///< storage/outline.cpp reads this format too
constexpr std::size_t receipt_bytes_min = 10;

Result<Register> from_sibling(const causal::Sibling& sibling) {
  ByteReader in(sibling.value);
  in.require(in.byte() == register_format);
  Register state{.ballot = {Epoch{in.varint()}, sibling.hlc}, .version = in.varint(), .expires = sibling.expires};
  state.receipts.resize(in.count(receipt_bytes_min));
  for (Receipt& receipt : state.receipts) receipt = read_receipt(in);
  state.retiring = in.varint();
  in.require(state.retiring <= state.receipts.size());
  if (in.byte() != 0) state.value = in.sized_bytes();
  if (!in.finished()) return fail(ErrorCode::malformed, "the row of an atomic key cannot be decoded");
  return state;
}

}  // namespace

bool outranks(Ballot a, Ballot b) { return planted(Bug::ballot_without_version) ? a.round > b.round : a > b; }

causal::Sibling to_sibling(const Register& state) {
  ByteWriter out(varint_bytes_max * (6 + 3 * state.receipts.size()) + (state.value ? state.value->size() : 0));
  out.byte(register_format);
  out.varint(state.ballot.epoch.value);
  out.varint(state.version);
  out.varint(state.receipts.size());
  for (const Receipt& receipt : state.receipts) write_receipt(out, receipt);
  out.varint(state.retiring);
  out.byte(state.value ? 1 : 0);
  if (state.value) out.sized_bytes(*state.value);
  const std::uint64_t round = state.ballot.round;
  return {.dot = {}, .hlc = round, .request = round, .value = std::move(out).take(), .expires = state.expires};
}

Result<Register> top_of(const causal::Object& row) {
  Register top;
  for (const causal::Sibling& sibling : row.siblings) {
    if (sibling.tombstone) continue;
    auto state = from_sibling(sibling);
    if (!state) return state;
    if (outranks(state->ballot, top.ballot)) top = *std::move(state);
  }
  return top;
}

}  // namespace starling::atomic
