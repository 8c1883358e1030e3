#include "repair/scrub.hpp"

#include <algorithm>

#include "base/byte_stream.hpp"

namespace starling::repair {

namespace {

Duration pause(const Step& step) {
  const std::size_t partitions = std::max<std::size_t>(1, step.view.ring.partitions_of(step.self).size());
  return step.config.scrub_period / static_cast<std::int64_t>(partitions);
}

}  // namespace

Scrub::Scrub(const storage::BootRecord& boot) {
  ByteReader in(boot.record(record_name));
  const std::uint64_t partition = in.varint();
  if (in.finished()) last_ = PartitionId{static_cast<std::uint16_t>(partition)};
}

void Scrub::on_ring(const Step& step) {
  if (next_) next_ = std::min(*next_, step.view.now + pause(step));
}

void Scrub::on_timer(const std::vector<PartitionId>& held, Trees& trees, Step& step) {
  next_ = step.view.now + pause(step);
  if (held.empty()) return;
  const auto after = last_ ? std::ranges::upper_bound(held, *last_) : held.begin();
  last_ = after == held.end() ? held.front() : *after;
  step.store(storage::DropTree{*last_});
  step.store(storage::SaveRecord{record_name, encode_varint(last_->value)});
  trees.want(*last_);
}

}  // namespace starling::repair
