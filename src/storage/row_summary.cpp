#include "storage/row_summary.hpp"

#include <algorithm>

#include "causal/codec.hpp"
#include "causal/visibility.hpp"

namespace starling::storage {

namespace {

static_assert(causal::counter_max <= UINT32_MAX);

std::uint32_t expiry_in_seconds(std::uint64_t expiry_ms) {
  return expiry_ms == 0 ? 0 : static_cast<std::uint32_t>(std::clamp<std::uint64_t>(expiry_ms / 1000, 1, UINT32_MAX));
}

RowSummary summary_of_single(const causal::Sibling& only) {
  return {only.dot.actor.value, static_cast<std::uint32_t>(only.dot.n),
          only.tombstone ? 0 : expiry_in_seconds(only.expires), true, only.tombstone};
}

}  // namespace

RowShare RowSummary::share(Token token) const {
  RowShare share{.sum = actor_or_sum, .live = n_or_live, .spent = spent ? 1U : 0U};
  if (single) share = share_of(token, *only_dot(), spent);
  share.expiry = expiry_s <= 1 ? expiry_s : std::uint64_t{expiry_s} * 1000;
  return share;
}

RowSummary summary_of(Token token, BytesView row) {
  ByteReader in(row);
  const std::uint64_t count = causal::skip_to_siblings(in);
  causal::Object object;
  while (object.siblings.size() < count) {
    BytesView value;
    causal::Sibling sibling = causal::read_sibling(in, value);
    if (in.failed()) break;
    if (causal::is_touch(sibling))
      sibling.value = Bytes(value);
    else if (count == 1)
      return summary_of_single(sibling);
    object.siblings.push_back(std::move(sibling));
  }
  return in.failed() ? RowSummary{} : summary_of(token, object);
}

RowSummary summary_of(Token token, const causal::Object& row) {
  if (row.siblings.size() == 1 && !causal::is_touch(row.siblings.front()))
    return summary_of_single(row.siblings.front());
  const RowShare share = share_of(token, row);
  return {share.sum, share.live, expiry_in_seconds(share.expiry), false, share.spent != 0};
}

}  // namespace starling::storage
