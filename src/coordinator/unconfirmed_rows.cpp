#include "coordinator/unconfirmed_rows.hpp"

#include <algorithm>

namespace starling::coordinator {

UnconfirmedRows::Verdict UnconfirmedRows::on_read(BytesView name, const port::RowWrites& row, const Read& read) {
  Verdict verdict = Verdict::deliver;
  if (const auto listed = digests_.find(name); listed != digests_.end()) {
    const auto is_covered = [&](causal::Dot dot) { return read.covered.contains(dot); };
    if (!read.is_named && std::ranges::all_of(row.dots, is_covered)) {
      if (listed->second == row.digest)
        verdict = Verdict::skip;
      else if (read.is_complete)
        return Verdict::restart;
    }
    digests_.erase(listed);
  }
  if (row.replicas_differ && !is_full()) digests_.emplace(name, row.digest);
  return verdict;
}

/// A position travels in a URL, and that of the feed has this list for each partition.
bool UnconfirmedRows::is_full() const {
  constexpr std::size_t bytes_max = 128;
  std::size_t bytes = 0;
  for (const auto& [name, digest] : digests_) bytes += name.size() + sizeof digest;
  return bytes >= bytes_max;
}

void UnconfirmedRows::write(ByteWriter& out) const {
  out.varint(digests_.size());
  for (const auto& [name, digest] : digests_) {
    out.sized_bytes(name);
    out.varint(digest);
  }
}

UnconfirmedRows UnconfirmedRows::read(ByteReader& in) {
  UnconfirmedRows rows;
  for (std::size_t left = in.count(2); left > 0; --left) {
    const BytesView name = in.sized_bytes();
    rows.digests_.emplace(name, static_cast<std::uint32_t>(in.varint()));
  }
  return rows;
}

}  // namespace starling::coordinator
