#include "atomic/ceiling.hpp"

#include <algorithm>

#include "base/byte_stream.hpp"

namespace starling::atomic {

namespace {

constexpr std::uint8_t ceiling_format = 1;
constexpr std::uint64_t ceiling_step = 1'000'000;

std::uint64_t decode_ceiling(BytesView record) {
  ByteReader in(record);
  in.require(in.byte() == ceiling_format);
  return in.varint();
}

}  // namespace

Ceiling::Ceiling(BytesView record) : durable_(decode_ceiling(record)) {}

void Ceiling::observe(std::uint64_t round, Step& step) {
  highest_ = std::max(highest_, round);
  const std::uint64_t planned = saving_.empty() ? durable_ : saving_.rbegin()->second;
  if (highest_ == 0 || highest_ + ceiling_step / 2 < planned) return;
  const auto [request, ceiling] = *saving_.emplace(step.next_request(), highest_ + ceiling_step).first;
  ByteWriter out(1 + varint_bytes_max);
  out.byte(ceiling_format);
  out.varint(ceiling);
  step.store(request, storage::SaveRecord{record_name, std::move(out).take()});
}

std::uint64_t Ceiling::next_round(Step& step) {
  observe(highest_ + 1, step);
  return highest_;
}

bool Ceiling::on_storage(wire::RequestId request, bool saved) {
  const auto save = saving_.extract(request);
  // The bound rises only once it is on disk. Until then, the acceptor holds back the rounds above the old one.
  if (save && saved) durable_ = save.mapped();
  return !save.empty();
}

}  // namespace starling::atomic
