#include "sites/compare/digests.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "causal/compressed.hpp"
#include "causal/parts.hpp"
#include "causal/visibility.hpp"
#include "sites/runner/calls.hpp"

namespace starling::sites {
namespace {

constexpr Duration digest_page_timeout = 5s;
constexpr std::size_t digest_rows_min = 1000;
constexpr int digest_retries_max = 3;

Result<wire::RowDigest> digest_of_register(const port::BackupReply::Item& item, const ClusterTime& time) {
  const auto saved = format::decode_saved_register(item.states.front());
  if (!saved) return fail(ErrorCode::malformed, "an atomic key cannot be decoded");
  if (time.has_passed(saved->expires)) return wire::RowDigest{};
  const auto type = static_cast<std::uint64_t>(saved->type);
  return wire::RowDigest{item.key, hash_words(hash64(saved->value), saved->expires, saved->version, type)};
}

/// Returns a digest without a key for a row that no client can see. Each site removes expired values by itself.
Result<wire::RowDigest> digest_of(const port::BackupReply::Item& item, const port::View& view, bool with_hidden) {
  const ClusterTime& time = view.time;
  const ring::KeyKind kind = ring::classify(item.key);
  if (ring::is_register(kind) && !item.states.empty()) return digest_of_register(item, time);
  if (!ring::holds_plain_values(kind)) return wire::RowDigest{};
  const auto state = causal::join_parts(item.states);
  if (!state) return std::unexpected(state.error());
  const auto key = ring::Key::from_bytes(item.key);
  const bool latest_bucket = with_hidden && key && view.ring.policy().defaults_of(key->bucket()).replace;
  const auto digest_of_write = [&](const causal::Sibling& value) {
    return wire::WriteDigest{value.dot.actor, value.dot.n, value.hlc, false, !causal::competes(value, latest_bucket)};
  };
  wire::RowDigest digest;
  for (const auto& [index, deadline] : causal::visible(*state, time.earliest.unix_ms, /*latest_bucket=*/false)) {
    const causal::Sibling& value = state->siblings[index];
    digest.key = item.key;
    digest.content += hash_words(causal::value_hash(value), deadline);
    digest.writes.push_back(digest_of_write(value));
  }
  for (const causal::Sibling& value : state->siblings) {
    const wire::WriteDigest write = digest_of_write(value);
    if (!with_hidden || !causal::is_value(value) || std::ranges::count(digest.writes, write) > 0) continue;
    digest.key = item.key;
    digest.writes.emplace_back(write).hidden = true;
  }
  return digest;
}

/// Never returns 0.
std::uint64_t sum_of(const std::vector<wire::RowDigest>& rows) {
  std::uint64_t sum = 0;
  for (const wire::RowDigest& row : rows) {
    sum = hash_words(sum, hash64(row.key), row.content);
    for (const wire::WriteDigest& write : row.writes) sum = hash_words(sum, write.actor.value, write.n, write.hlc);
  }
  return sum | 1;
}

/// Reads pages as a backup does, until it has enough rows or has used up its time.
class DigestScan : public std::enable_shared_from_this<DigestScan> {
 public:
  DigestScan(Runner& runner, const wire::SiteDigests& request, format::ScanRanges ranges,
             Callback<wire::SiteDigestsReply> then)
      : runner_(runner),
        scan_{.partition = request.partition,
              .r = {QuorumLevel::Kind::quorum, 0},
              .timeout = digest_page_timeout,
              .ranges = std::move(ranges),
              .compressed = true},
        sum_(request.sum),
        with_hidden_(request.with_hidden),
        // The second of two sites gets more, so that it can reach as far as the first.
        rows_min_(sum_ == 0 ? digest_rows_min : 3 * digest_rows_min),
        ends_at_(runner.now() + (sum_ == 0 ? 500ms : 1500ms)),
        then_(std::move(then)) {}

  void read_page() {
    runner_.request<port::BackupReply>(scan_, std::bind_front(&DigestScan::on_page, shared_from_this()));
  }

 private:
  void on_page(Result<port::BackupReply> page) {
    if (!page && page.error().code != ErrorCode::invalid && retries_++ < digest_retries_max)
      return runner_.after(200ms, std::bind_front(&DigestScan::read_page, shared_from_this()));
    if (!page) return then_(std::unexpected(page.error()));
    for (const port::BackupReply::Item& item : page->items) {
      auto digest = digest_of(item, runner_.view(), with_hidden_);
      if (!digest) return then_(std::unexpected(digest.error()));
      if (!digest->key.empty()) rows_.push_back(*std::move(digest));
    }
    scan_.cursor = std::move(page->cursor);
    if (scan_.cursor.empty()) {
      const bool matches = sum_of(rows_) == sum_;
      if (matches) rows_.clear();
      return then_(wire::SiteDigestsReply{std::move(rows_), scan_.ranges.back().last, matches});
    }
    if (page->items.empty() || (rows_.size() < rows_min_ && runner_.now() < ends_at_)) return read_page();
    then_(wire::SiteDigestsReply{std::move(rows_), token_of_row(page->items.back().key)});
  }

  Runner& runner_;
  port::BackupScanRequest scan_;
  std::uint64_t sum_;
  bool with_hidden_;
  std::size_t rows_min_;
  Instant ends_at_;
  Callback<wire::SiteDigestsReply> then_;
  std::vector<wire::RowDigest> rows_;
  int retries_{};
};

format::ScanRanges ranges_up_to(format::ScanRanges ranges, Token token) {
  std::erase_if(ranges, [&](const format::ScanRange& range) { return range.first > token; });
  for (format::ScanRange& range : ranges) range.last = std::min(range.last, token);
  return ranges;
}

Result<DigestPair> pair_of(wire::SiteDigestsReply here, wire::SiteDigestsReply there,
                           const format::ScanRanges& ranges) {
  if (there.matches) return DigestPair{here.rows, here.rows, here.reached};
  const auto is_in_range = [&](const wire::RowDigest& row) {
    const auto key = ring::Key::from_bytes(row.key);
    return key && format::contains(ranges, key->token);
  };
  if (!format::contains(ranges, there.reached) || !std::ranges::all_of(there.rows, is_in_range))
    return fail(ErrorCode::invalid, "the other site has sent the digests of other keys");
  std::erase_if(here.rows, [&](const wire::RowDigest& row) { return token_of_row(row.key) > there.reached; });
  return DigestPair{std::move(here.rows), std::move(there.rows), there.reached};
}

}  // namespace

Token token_of_row(const Bytes& key) { return ring::Key::from_bytes(key).value().token; }

format::ScanRanges ranges_after(format::ScanRanges ranges, Token token) {
  std::erase_if(ranges, [&](const format::ScanRange& range) { return range.last <= token; });
  for (format::ScanRange& range : ranges) range.first = std::max(range.first, Token{token.value + 1});
  return ranges;
}

void read_digests(Runner& runner, const wire::SiteDigests& request, Callback<wire::SiteDigestsReply> then) {
  auto ranges = format::decode_ranges(request.ranges);
  if (!ranges || ranges->empty()) return then(fail(ErrorCode::invalid, "a request for digests needs valid ranges"));
  std::make_shared<DigestScan>(runner, request, *std::move(ranges), std::move(then))->read_page();
}

void read_digest_pair(Runner& runner, const port::SiteEndpoint& endpoint, ClusterId site, PartitionId partition,
                      const format::ScanRanges& ranges, bool with_hidden, Callback<DigestPair> then) {
  read_digests(
      runner, {partition, format::encode_ranges(ranges), 0, with_hidden},
      [=, &runner](Result<wire::SiteDigestsReply> here) {
        if (!here) return then(std::unexpected(here.error()));
        const format::ScanRanges read = ranges_up_to(ranges, here->reached);
        const wire::SiteDigests request{partition, format::encode_ranges(read), sum_of(here->rows), with_hidden};
        const auto own = std::make_shared<wire::SiteDigestsReply>(*std::move(here));
        call_for_client(runner, endpoint, site, request, [own, read, then](Result<wire::SiteDigestsReply> there) {
          if (!there) return then(std::unexpected(there.error()));
          then(pair_of(std::move(*own), *std::move(there), read));
        });
      });
}

}  // namespace starling::sites
