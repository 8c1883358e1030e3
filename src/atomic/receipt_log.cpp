#include "atomic/receipt_log.hpp"

#include "atomic/receipt.hpp"
#include "storage/receipt_records.hpp"

namespace starling::atomic {

namespace {

constexpr std::uint8_t log_format = 1;
constexpr std::size_t log_pages = 128;
constexpr std::size_t log_page_receipts = 64;

}  // namespace

ReceiptLog::ReceiptLog(const std::map<std::string, Bytes>& records) {
  for (const auto& [name, bytes] : records) {
    if (!name.starts_with(storage::receipt_record_prefix)) continue;
    ByteReader in(bytes);
    in.require(in.byte() == log_format);
    const std::uint64_t number = in.varint();
    Entries page(in.count(sizeof(Receipt::fingerprint)));
    for (auto& entry : page) entry = {PartitionId{static_cast<std::uint16_t>(in.varint())}, read_receipt(in)};
    if (!in.finished()) continue;
    loaded_.insert(loaded_.end(), page.begin(), page.end());
    if (number < page_number_) continue;
    page_number_ = number;
    page_ = std::move(page);
  }
}

void ReceiptLog::restore(ReceiptCache& cache, Instant now) {
  for (const auto& [partition, receipt] : std::exchange(loaded_, {})) cache.add(partition, receipt, now);
}

void ReceiptLog::append(PartitionId partition, std::span<const Receipt> receipts, Step& step) {
  for (const Receipt& receipt : receipts) {
    if (page_.size() >= log_page_receipts) {
      page_.clear();
      ++page_number_;
    }
    page_.push_back({partition, receipt});
    if (page_.size() == log_page_receipts || &receipt == &receipts.back()) save_page(step);
  }
}

void ReceiptLog::save_page(Step& step) const {
  ByteWriter out(varint_bytes_max * (3 + 4 * page_.size()));
  out.byte(log_format);
  out.varint(page_number_);
  out.varint(page_.size());
  for (const auto& [partition, receipt] : page_) {
    out.varint(partition.value);
    write_receipt(out, receipt);
  }
  step.store(step.next_request(),
             storage::SaveRecord{storage::receipt_record_prefix + std::to_string(page_number_ % log_pages),
                                 std::move(out).take()});
}

}  // namespace starling::atomic
