#include "sites/compare/digests.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "causal/compressed.hpp"
#include "causal/parts.hpp"
#include "causal/visibility.hpp"
#include "expiry/delivery_bound.hpp"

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

/// Returns the dot of the touch that extends the value most, or a zero dot.
causal::Dot longest_touch(const causal::Object& row, const causal::Sibling& value) {
  const std::uint64_t deadline = causal::deadline_of(row, value);
  for (const causal::Sibling& one : row.siblings)
    if (causal::touches(one, value.dot) && one.expires == deadline) return one.dot;
  return {};
}

/// Returns a digest without a key for a row that no client can see. Each site removes expired values by itself.
Result<wire::RowDigest> digest_of(const port::BackupReply::Item& item, const port::View& view,
                                  const wire::SiteDigests& request) {
  const bool with_hidden = request.with_hidden;
  const ClusterTime& time = view.time;
  const ring::KeyKind kind = ring::classify(item.key);
  if (ring::is_register(kind) && !item.states.empty()) return digest_of_register(item, time);
  if (!ring::holds_plain_values(kind)) return wire::RowDigest{};
  const auto state = causal::join_parts(item.states);
  if (!state) return std::unexpected(state.error());
  const auto key = ring::Key::from_bytes(item.key);
  const bool latest_bucket = with_hidden && key && view.ring.policy().defaults_of(key->bucket()).replace;
  const auto digest_of_write = [&](const causal::Sibling& value) {
    const auto awaits = [&](ClusterId site) {
      const ring::Consumer* standby = view.ring.policy().sites.find_consumer(site);
      return key && standby != nullptr && expiry::awaits_consumer(view, *standby, *key, *state, value);
    };
    const causal::Dot touch = with_hidden ? longest_touch(*state, value) : causal::Dot();
    return wire::WriteDigest{.actor = value.dot.actor,
                             .n = value.dot.n,
                             .hlc = value.hlc,
                             .is_kept = !causal::competes(value, latest_bucket),
                             .is_awaited = std::ranges::any_of(request.standbys, awaits),
                             .toucher = touch.actor,
                             .touch_n = touch.n};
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
        request_(request),
        // The second of two sites gets more, so that it can reach as far as the first.
        rows_min_(request.sum == 0 ? digest_rows_min : 3 * digest_rows_min),
        ends_at_(runner.now() + (request.sum == 0 ? 500ms : 1500ms)),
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
      auto digest = digest_of(item, runner_.view(), request_);
      if (!digest) return then_(std::unexpected(digest.error()));
      if (!digest->key.empty()) rows_.push_back(*std::move(digest));
    }
    scan_.cursor = std::move(page->cursor);
    if (scan_.cursor.empty()) {
      const bool matches = sum_of(rows_) == request_.sum;
      if (matches) rows_.clear();
      return then_(wire::SiteDigestsReply{std::move(rows_), scan_.ranges.back().last, matches});
    }
    if (page->items.empty() || (rows_.size() < rows_min_ && runner_.now() < ends_at_)) return read_page();
    then_(wire::SiteDigestsReply{std::move(rows_), token_of_row(page->items.back().key)});
  }

  Runner& runner_;
  port::BackupScanRequest scan_;
  wire::SiteDigests request_;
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

void scan_digests(Runner& runner, const wire::SiteDigests& request, Callback<wire::SiteDigestsReply> then) {
  auto ranges = format::decode_ranges(request.ranges);
  if (!ranges || ranges->empty() || request.standbys.size() > ring::consumers_max)
    return then(fail(ErrorCode::invalid, "a request for digests needs valid ranges, and few standbys"));
  std::make_shared<DigestScan>(runner, request, *std::move(ranges), std::move(then))->read_page();
}

void read_side(Runner& runner, const DigestSides::Side& side, wire::SiteDigests request,
               const format::ScanRanges& ranges, const Callback<wire::SiteDigestsReply>& then) {
  request.ranges = format::encode_ranges(ranges);
  request.standbys = side.standbys;
  if (side.path.sites.empty()) return read_digests(runner, request, then);
  call_along(runner, side.path, request, [ranges, then](Result<wire::SiteDigestsReply> reply) {
    const auto is_in_range = [&](const wire::RowDigest& row) {
      const auto key = ring::Key::from_bytes(row.key);
      return key && format::contains(ranges, key->token);
    };
    if (reply && (!format::contains(ranges, reply->reached) || !std::ranges::all_of(reply->rows, is_in_range)))
      return then(fail(ErrorCode::invalid, "the other site has sent the digests of other keys"));
    then(std::move(reply));
  });
}

DigestPair pair_of(wire::SiteDigestsReply here, wire::SiteDigestsReply there) {
  if (there.matches) return DigestPair{here.rows, here.rows, here.reached};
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
  const port::View& view = runner.view();
  // Only the replicas get the reports of a standby.
  if (!request.standbys.empty() && request.partition.value < view.ring.partitions() &&
      !view.ring.owns(runner.self(), request.partition))
    for (const NodeId replica : view.ring.preference_list(request.partition))
      if (view.peers.reachable(replica) && view.peers.supports(replica, ring::Feature::site_messages_2))
        return runner.ask(replica, request, std::move(then), digest_page_timeout);
  scan_digests(runner, request, std::move(then));
}

void serve_digests(Runner& runner) {
  runner.serve<wire::SiteDigests>([&runner](NodeId, const wire::SiteDigests& request, auto then) {
    scan_digests(runner, request, std::move(then));
  });
}

void read_digest_pair(Runner& runner, const DigestSides& sides, PartitionId partition, const format::ScanRanges& ranges,
                      Callback<DigestPair> then) {
  const auto on_here = [=, &runner](Result<wire::SiteDigestsReply> here) {
    if (!here) return then(std::unexpected(here.error()));
    const auto own = std::make_shared<wire::SiteDigestsReply>(*std::move(here));
    read_side(runner, sides.there, {.partition = partition, .sum = sum_of(own->rows), .with_hidden = sides.with_hidden},
              ranges_up_to(ranges, own->reached), [own, then](Result<wire::SiteDigestsReply> there) {
                if (!there) return then(std::unexpected(there.error()));
                then(pair_of(std::move(*own), *std::move(there)));
              });
  };
  read_side(runner, sides.here, {.partition = partition, .with_hidden = sides.with_hidden}, ranges, on_here);
}

}  // namespace starling::sites
