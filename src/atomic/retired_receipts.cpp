#include "atomic/retired_receipts.hpp"

#include <algorithm>
#include <charconv>

#include "atomic/batch.hpp"
#include "base/ensure.hpp"
#include "storage/transient_records.hpp"

namespace starling::atomic {

namespace {

constexpr Duration retired_lifetime = 1ms * request_id_window_ms;
constexpr std::size_t retired_max = 400'000;
constexpr std::size_t offloaded_max = 100'000;
constexpr std::size_t receipts_per_message = 1024;
constexpr std::uint8_t undated_page_format = 1;
constexpr std::uint64_t stored_pages = 128;

wire::AtomicReceipt to_wire(const Receipt& receipt) {
  wire::AtomicReceipt retired{receipt.fingerprint, receipt.version};
  std::from_chars(receipt.reply.data(), receipt.reply.data() + receipt.reply.size(), retired.counter);
  return retired;
}

bool any_holds_data(std::span<const wire::AtomicReceipt> receipts) {
  return std::ranges::any_of(receipts, [](const auto& receipt) { return receipt.reply && holds_data(*receipt.reply); });
}

std::string offloaded_name(std::uint64_t page) {
  return std::string(storage::offloaded_receipts_prefix) + std::to_string(page);
}

}  // namespace

Receipt from_wire(const wire::AtomicReceipt& receipt) {
  return {receipt.fingerprint, receipt.version, receipt.reply.value_or(std::to_string(receipt.counter))};
}

std::vector<format::ShortReceipt> short_receipts(const Register& state) {
  std::vector<format::ShortReceipt> receipts;
  receipts.reserve(state.receipts.others.entries.size());
  for (const Receipt& receipt : state.receipts.others.entries)
    receipts.push_back({receipt.fingerprint, receipt.version, to_wire(receipt).counter});
  return receipts;
}

std::vector<wire::AtomicReceipt> retiring_receipts(const Register& state) {
  std::vector<wire::AtomicReceipt> retiring(state.retiring.value_or(0));
  std::ranges::transform(std::span(state.receipts.others.entries).first(retiring.size()), retiring.begin(), to_wire);
  return retiring;
}

void retire_receipts(Register& state, std::size_t kept) {
  auto& receipts = state.receipts.others.entries;
  ensure(state.retiring <= receipts.size(), "the retiring receipts are still in the register");
  receipts.erase(receipts.begin(), receipts.begin() + static_cast<std::ptrdiff_t>(state.retiring.value_or(0)));
  state.retiring = receipts.size() >= 2 * kept ? receipts.size() - kept : 0;
}

RetiredReceipts::RetiredReceipts(const std::map<std::string, Bytes>& records, Instant now)
    : complete_since_(now), last_unfinished_(now) {
  std::map<std::uint64_t, std::uint64_t> saved_ms;  // by page
  for (const auto& [name, bytes] : records) {
    if (name.starts_with(storage::offloaded_receipts_prefix)) load_offloaded(name, bytes, now);
    if (!name.starts_with(storage::receipt_record_prefix)) continue;
    records_.insert(name);
    ByteReader in(bytes);
    const bool dated = in.byte() != undated_page_format;
    const std::uint64_t saved = dated ? in.varint() : undated;
    const std::uint64_t last_loss = dated ? in.varint() : undated;
    const std::uint64_t page = in.varint();
    for (std::size_t left = in.count(sizeof(Receipt::fingerprint)); left > 0; --left) {
      in.varint();  // partition
      const auto [fingerprint, version, counter] = format::read_short_receipt(in);
      add(std::array{wire::AtomicReceipt{fingerprint, version, counter}}, now);
    }
    saved_ms[page] = saved;
    last_page_ = std::max(last_page_, page);
    if (page == last_page_) stored_since_ms_ = last_loss;
  }
  if (last_page_ >= stored_pages)  // older pages were overwritten
    stored_since_ms_ = std::max(stored_since_ms_, saved_ms.upper_bound(last_page_ - stored_pages)->second);
}

void RetiredReceipts::load_offloaded(const std::string& name, BytesView page, Instant now) {
  std::uint64_t number = 0;
  std::from_chars(name.data() + storage::offloaded_receipts_prefix.size(), name.data() + name.size(), number);
  std::vector<wire::AtomicReceipt> receipts;
  for (ByteReader in(page); !in.finished() && !in.failed();)
    receipts.push_back({in.fixed64(), in.varint(), 0, Bytes(in.sized_bytes())});
  offloaded_[number] = {now, any_holds_data(receipts)};
  add(receipts, now);
}

void RetiredReceipts::accept(std::span<const wire::AtomicReceipt> receipts, Step& step) {
  if (receipts.empty()) return;
  add(receipts, step.view.now);
  if (!receipts.front().reply) return;  // they retire from a register of 0.4.0
  ByteWriter page(receipts.size() * varint_bytes_max);
  for (const wire::AtomicReceipt& receipt : receipts) {
    page.fixed64(receipt.fingerprint);
    page.varint(receipt.version);
    page.sized_bytes(receipt.reply.value_or(Bytes()));
  }
  const std::uint64_t number = offloaded_.empty() ? 0 : offloaded_.rbegin()->first + 1;
  offloaded_[number] = {step.view.now, any_holds_data(receipts)};
  step.store(step.next_request(), storage::SaveRecord{offloaded_name(number), std::move(page).take()});
}

/// Adds an undated page. The next start, also one of 0.4.0, then vouches for no earlier time.
void RetiredReceipts::mark_incomplete(Step& step) {
  ByteWriter page(2 + varint_bytes_max);
  page.byte(undated_page_format);
  page.varint(last_page_ + 1);
  page.varint(0);
  records_.insert(storage::receipt_record_prefix);
  step.store(step.next_request(), storage::SaveRecord{storage::receipt_record_prefix, std::move(page).take()});
}

void RetiredReceipts::poll(Step& step) {
  const ring::Ring& ring = step.view.ring;
  const Instant now = step.view.now;
  if (ring.policy().allows(ring::Feature::atomic_keys) && !ring.policy().allows(ring::Feature::receipts)) {
    last_unfinished_ = now;
    if (!std::exchange(marked_, true)) mark_incomplete(step);
  }
  while (!arrivals_.empty() && arrivals_.front().first + retired_lifetime < now) evict_oldest();
  while (!offloaded_.empty() && (arrivals_.empty() || offloaded_.begin()->second.arrived < arrivals_.front().first))
    step.store(step.next_request(),
               storage::SaveRecord{offloaded_name(offloaded_.extract(offloaded_.begin()).key()), {}});
  if (last_unfinished_ + retired_lifetime < now)
    for (const std::string& name : std::exchange(records_, {}))
      step.store(step.next_request(), storage::SaveRecord{name, {}});
  if (!offloaded_.empty()) hand_to_fetchers(step);
  if (!in_use()) return;

  // While a partition is fetched, every round still asks its old replicas.
  std::set<PartitionId> fetched = std::exchange(fetching_, {});
  for (const PartitionId partition : ring.moving_partitions())
    if (ring.stage() == ring::Stage::read_old && std::ranges::count(ring.fetchers(partition), step.self) > 0)
      fetching_.insert(partition);
  for (const PartitionId partition : fetched)
    if (!fetching_.contains(partition)) gained_[partition] = now;
}

void RetiredReceipts::hand_to_fetchers(Step& step) {
  const ring::Ring& ring = step.view.ring;
  for (const PartitionId partition : ring.moving_partitions()) {
    if (!ring.owns(step.self, partition)) continue;
    for (const NodeId node : ring.fetchers(partition)) {
      const bool can_take =
          node != step.self && step.reachable(node) && step.view.peers.supports(node, ring::Feature::receipt_cache);
      if (!can_take || std::exchange(handed_to_[node], ring.epoch()) == ring.epoch()) continue;
      wire::AtomicReceipts page;
      for (const auto& [fingerprint, cached] : receipts_) {
        if (cached.receipt.reply) page.receipts.push_back(cached.receipt);
        if (page.receipts.size() == receipts_per_message) step.send(node, std::exchange(page, {}));
      }
      if (!page.receipts.empty()) step.send(node, std::move(page));
    }
  }
}

void RetiredReceipts::add(std::span<const wire::AtomicReceipt> receipts, Instant now) {
  for (const wire::AtomicReceipt& receipt : receipts) {
    const auto [entry, is_new] = receipts_.try_emplace(receipt.fingerprint, Cached{receipt, now});
    if (!is_new && receipt.version <= entry->second.receipt.version) continue;  // only that of a session grows
    entry->second = {receipt, now};
    arrivals_.emplace_back(now, receipt.fingerprint);
  }
  while (arrivals_.size() > (in_use() ? retired_max : offloaded_max)) evict_oldest();
}

void RetiredReceipts::evict_oldest() {
  const auto [arrived, fingerprint] = arrivals_.front();
  // The node stops vouching for the receipt's time, so a retry that would need it ends in doubt.
  stored_since_ms_ = undated;
  complete_since_ = arrived;
  if (const auto found = receipts_.find(fingerprint); found != receipts_.end() && found->second.arrived == arrived)
    receipts_.erase(found);
  arrivals_.pop_front();
}

std::optional<Instant> RetiredReceipts::oldest_data() const {
  for (const auto& [number, page] : offloaded_)
    if (page.holds_data) return page.arrived;
  return std::nullopt;
}

const wire::AtomicReceipt* RetiredReceipts::find(std::uint64_t fingerprint) const {
  const auto found = receipts_.find(fingerprint);
  return found == receipts_.end() ? nullptr : &found->second.receipt;
}

std::uint64_t RetiredReceipts::remembered_ms(PartitionId partition, const port::View& view) const {
  if (!in_use()) return request_id_window_ms;  // none has retired for at least so long
  const auto age_of = [&](Instant since) { return static_cast<std::uint64_t>((view.now - since) / 1ms); };
  const std::uint64_t own = std::max(age_of(complete_since_), view.time.ago(stored_since_ms_));
  const auto gained = gained_.find(partition);
  return gained == gained_.end() ? own : std::min(own, age_of(gained->second));
}

}  // namespace starling::atomic
