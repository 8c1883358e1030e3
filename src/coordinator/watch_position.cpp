#include "coordinator/watch_position.hpp"

#include <utility>

#include "base/byte_stream.hpp"
#include "base/planted.hpp"
#include "causal/abbreviation.hpp"
#include "causal/codec.hpp"

namespace starling::coordinator {

namespace {

Mac position_mac(BytesView body, const ring::ItemRange& range, const Secret& secret) {
  ByteWriter out(128);
  for (const BytesView part : {BytesView("starling position"), {range.collection}, {range.start}, {range.end}, body})
    out.sized_bytes(part);
  return mac_of(secret, std::move(out).take());
}

}  // namespace

void WatchPosition::advance(BytesView sort_key, const causal::Seen& delivered) {
  passed = reached.empty() || planted(Bug::watch_skips_ahead) ? delivered : passed.intersection(delivered);
  reached = sort_key;
  if (!reached.empty()) return;
  // References that no replica has repeated are outdated, and would pile up.
  for (const auto& [actor, dots] : covered.actors())
    if (!causal::may_be_reference(dots)) passed.join(actor, dots);
  covered = std::exchange(passed, {});
  first_pass = false;
}

Bytes encode(const WatchPosition& position, const ring::ItemRange& range, const Secret& secret) {
  ByteWriter out(128);
  out.sized_bytes(causal::encode(position.covered));
  out.sized_bytes(position.reached);
  out.sized_bytes(causal::encode(position.passed));
  out.byte(position.first_pass ? 1 : 0);
  const Bytes body = std::move(out).take();
  const Mac mac = position_mac(body, range, secret);
  return Bytes(mac.begin(), mac.end()) + body;
}

Result<WatchPosition> decode_position(BytesView bytes, const ring::ItemRange& range, const Secret& secret) {
  if (bytes.empty()) return WatchPosition{};
  const auto foreign = [] {
    return fail(ErrorCode::invalid,
                "the position is not from a watch of this cluster, collection and range; begin without one");
  };
  ByteReader in(bytes);
  Mac mac{};
  std::ranges::copy(in.bytes(mac.size()), mac.begin());
  if (in.failed() || !same_secret(mac, position_mac(in.rest(), range, secret))) return foreign();
  auto covered = causal::decode_seen(in.sized_bytes());
  const BytesView reached = in.sized_bytes();
  auto passed = causal::decode_seen(in.sized_bytes());
  const bool first_pass = in.byte() != 0;
  if (!covered || !passed || !in.finished()) return foreign();
  return WatchPosition{*std::move(covered), Bytes(reached), *std::move(passed), first_pass};
}

}  // namespace starling::coordinator
