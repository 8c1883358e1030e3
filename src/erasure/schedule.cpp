#include "erasure/schedule.hpp"

#include <algorithm>

#include "base/byte_stream.hpp"
#include "base/ensure.hpp"

namespace starling::erasure {
namespace {

/// Marks pile up only while the files cannot be erased.
constexpr std::size_t marks_max = 8 * Schedule::periods;

}  // namespace

Schedule Schedule::decode(BytesView record) {
  ByteReader in(record);
  const auto read_mark = [&] { return Mark{in.varint(), in.varint(), in.varint(), in.varint()}; };
  Schedule schedule;
  for (const auto time :
       {&schedule.began_ms, &schedule.files_ms, &schedule.cluster_ms, &schedule.ordered_ms, &schedule.tried_ms})
    *time = in.varint();
  schedule.last_ = read_mark();
  schedule.marks_.resize(in.count(4));
  std::ranges::generate(schedule.marks_, read_mark);
  return in.finished() ? schedule : Schedule();
}

Bytes Schedule::encode() const {
  ByteWriter out((10 + 4 * marks_.size()) * varint_bytes_max);
  const auto write_mark = [&](const Mark& mark) {
    for (const std::uint64_t number : {mark.position, mark.taken_ms, mark.rows_ms, mark.since_ms}) out.varint(number);
  };
  for (const std::uint64_t time : {began_ms, files_ms, cluster_ms, ordered_ms, tried_ms}) out.varint(time);
  write_mark(last_);
  out.varint(marks_.size());
  std::ranges::for_each(marks_, write_mark);
  return std::move(out).take();
}

void Schedule::add(std::uint64_t position, std::uint64_t now_ms, std::uint64_t rows_ms, bool urgent) {
  ensure(position > 0 && now_ms > 0, "a mark has a position and a time");
  if (began_ms == 0) began_ms = last_.taken_ms = now_ms;
  std::uint64_t since_ms = rows_ms > last_.rows_ms ? std::min(last_.rows_ms, last_.taken_ms) : last_.taken_ms;
  if (urgent) since_ms = 0;
  if (marks_.size() == marks_max) {
    since_ms = std::min(since_ms, marks_.back().since_ms);
    marks_.pop_back();
  }
  // A salvage or a conversion begins new files, which hold less than any earlier position stood for.
  for (Mark& mark : marks_) mark.position = std::min(mark.position, position);
  last_ = marks_.emplace_back(position, now_ms, std::max(rows_ms, last_.rows_ms), since_ms);
}

std::uint64_t Schedule::due(std::uint64_t now_ms, std::uint64_t within_ms) const {
  std::uint64_t position = 0;
  for (const Mark& mark : marks_)
    if (mark.since_ms == 0 || mark.since_ms + within_ms - within_ms / periods <= now_ms) position = mark.position;
  return position;
}

void Schedule::on_erased(std::uint64_t position) {
  const auto first_left = std::ranges::upper_bound(marks_, position, {}, &Mark::position);
  if (first_left != marks_.begin()) files_ms = std::prev(first_left)->rows_ms;
  marks_.erase(marks_.begin(), first_left);
}

void Schedule::doubt_marks() {
  last_.rows_ms = files_ms;
  for (Mark& mark : marks_) mark.rows_ms = files_ms;
}

}  // namespace starling::erasure
