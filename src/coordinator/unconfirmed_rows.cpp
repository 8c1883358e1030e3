#include "coordinator/unconfirmed_rows.hpp"

#include <algorithm>

#include "base/ensure.hpp"

namespace starling::coordinator {

void UnconfirmedRows::on_delivered(BytesView name, const port::RowWrites& row) {
  if (const auto listed = rows_.find(name); listed != rows_.end()) rows_.erase(listed);
  if (row.replicas_differ && !is_full()) rows_.emplace(name, row);
}

bool UnconfirmedRows::confirm(BytesView name, const port::RowWrites& row, const causal::Seen& seen,
                              const causal::Seen& covered) {
  const auto listed = rows_.find(name);
  ensure(listed != rows_.end(), "only a listed row is read without being named");
  const auto has_all = [](const causal::Seen& set, const port::RowWrites& writes) {
    return std::ranges::all_of(writes.dots, std::bind_front(&causal::Seen::contains, &set));
  };
  // The write may be on a replica that was not read. A newer write is named by the next search.
  if (!has_all(seen, listed->second) || !has_all(covered, row)) return true;
  if (row.digest != listed->second.digest) return false;
  if (!row.replicas_differ) rows_.erase(listed);
  return true;
}

/// A position travels in a URL, and that of the feed has this list for each partition.
bool UnconfirmedRows::is_full() const {
  constexpr std::size_t bytes_max = 256;
  std::size_t bytes = 0;
  for (const auto& [name, row] : rows_) bytes += name.size() + sizeof(causal::Dot) * row.dots.size();
  return bytes >= bytes_max;
}

void UnconfirmedRows::write(ByteWriter& out) const {
  out.varint(rows_.size());
  for (const auto& [name, row] : rows_) {
    out.sized_bytes(name);
    out.varint(row.digest);
    out.varint(row.dots.size());
    for (const causal::Dot dot : row.dots) {
      out.fixed64(dot.actor.value);
      out.varint(dot.n);
    }
  }
}

UnconfirmedRows UnconfirmedRows::read(ByteReader& in) {
  UnconfirmedRows list;
  for (std::size_t left = in.count(3); left > 0; --left) {
    port::RowWrites& row = list.rows_[Bytes(in.sized_bytes())];
    row.replicas_differ = true;
    row.digest = static_cast<std::uint32_t>(in.varint());
    row.dots.resize(in.count(9));
    for (causal::Dot& dot : row.dots) dot = {ActorId{in.fixed64()}, in.varint()};
  }
  return list;
}

}  // namespace starling::coordinator
