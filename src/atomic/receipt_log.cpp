#include "atomic/receipt_log.hpp"

#include <algorithm>

#include "atomic/receipt.hpp"
#include "storage/receipt_records.hpp"

namespace starling::atomic {

namespace {

constexpr std::uint8_t log_format = 2;  ///< 1 has no times
constexpr std::uint64_t unknown_ms = UINT64_MAX;
constexpr std::size_t log_pages = 128;
constexpr std::size_t log_page_receipts = 64;

}  // namespace

ReceiptLog::ReceiptLog(const std::map<std::string, Bytes>& records, ReceiptCache& cache) : cache_(cache) {
  std::map<std::uint64_t, std::uint64_t> save_times;  // by page
  for (const auto& [name, bytes] : records) {
    if (!name.starts_with(storage::receipt_record_prefix)) continue;
    ByteReader in(bytes);
    const std::uint8_t format = in.byte();
    in.require(format == 1 || format == log_format);
    const std::uint64_t saved = format == 1 ? unknown_ms : in.varint();
    const std::uint64_t loss = format == 1 ? unknown_ms : in.varint();
    const std::uint64_t number = in.varint();
    Entries page(in.count(sizeof(Receipt::fingerprint)));
    for (auto& entry : page) entry = {PartitionId{static_cast<std::uint16_t>(in.varint())}, read_receipt(in)};
    if (!in.finished()) continue;
    loaded_.insert(loaded_.end(), page.begin(), page.end());
    save_times[number] = saved;
    if (number < page_number_) continue;
    loss_ = loss;
    page_number_ = number;
    page_ = std::move(page);
  }
  // Older pages were overwritten, except where a save failed.
  if (page_number_ >= log_pages) loss_ = std::max(loss_, save_times.upper_bound(page_number_ - log_pages)->second);
}

void ReceiptLog::restore(Instant now) {
  for (const auto& [partition, receipt] : std::exchange(loaded_, {})) {
    cache_.add(partition, receipt, now);
    cache_.mark_stored(receipt);
  }
}

void ReceiptLog::append(PartitionId partition, std::span<const Receipt> receipts, Step& step) {
  for (const Receipt& receipt : receipts) {
    if (page_.size() >= log_page_receipts) {
      page_.clear();
      ++page_number_;
    }
    cache_.add(partition, receipt, step.view.now);
    page_.push_back({partition, receipt});
    if (page_.size() == log_page_receipts || &receipt == &receipts.back()) save_page(step);
  }
}

void ReceiptLog::on_storage(wire::RequestId request, bool saved) {
  const auto page = saving_.extract(request);
  if (!page) return;
  if (saved)
    for (const auto& entry : page.mapped()) cache_.mark_stored(entry.receipt);
  else if (saving_.empty())  // every page carries the marks
    marks_unsaved_ = true;
}

void ReceiptLog::mark_loss() {
  loss_ = unknown_ms;
  marks_unsaved_ = true;
}

void ReceiptLog::set_gaining(bool gaining) {
  if (std::exchange(gaining_, gaining) == gaining) return;
  gain_ = unknown_ms;
  marks_unsaved_ = true;
}

void ReceiptLog::date_marks(Step& step) {
  const auto date = [&](std::uint64_t& mark) {
    if (!step.view.time.latest) return;
    marks_unsaved_ |= mark == unknown_ms;
    mark = std::min(mark, step.view.time.latest->unix_ms);
  };
  date(loss_);
  if (!gaining_) date(gain_);
  if (step.view.ring.policy().upgrade_finished && std::exchange(marks_unsaved_, false)) save_page(step);
}

std::uint64_t ReceiptLog::ms_since_loss(const ClusterTime& time) const {
  return loss_ == 0 ? UINT64_MAX : time.earliest.unix_ms - std::min(loss_, time.earliest.unix_ms);
}

void ReceiptLog::save_page(Step& step) {
  ByteWriter out(varint_bytes_max * (5 + 4 * page_.size()));
  out.byte(log_format);
  out.varint(step.view.time.latest.value_or(WallTime{unknown_ms}).unix_ms);
  out.varint(std::max(loss_, gain_));
  out.varint(page_number_);
  out.varint(page_.size());
  for (const auto& [partition, receipt] : page_) {
    out.varint(partition.value);
    write_receipt(out, receipt);
  }
  step.store(saving_.emplace(step.next_request(), page_).first->first,
             storage::SaveRecord{storage::receipt_record_prefix + std::to_string(page_number_ % log_pages),
                                 std::move(out).take()});
}

}  // namespace starling::atomic
