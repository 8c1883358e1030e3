#include "runtime/metrics/request_metrics.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <numeric>
#include <string>
#include <string_view>
#include <variant>

#include "base/ensure.hpp"

namespace starling::runtime {

enum class RequestMetrics::Kind : std::uint8_t {
  get,
  put,
  remove,
  scan,
  touch,
  atomic_get,
  atomic_write,
  atomic_watch,
  item_query,
  item_count,
  item_watch,
  feed,
  other,
  link,              ///< another site's call, or a wait for a link
  idempotency_step,  ///< has no counters of its own
};

namespace {

constexpr std::array<std::string_view, 14> kind_names{
    "get",          "put",        "delete",     "scan",       "touch", "atomic_get", "atomic_write",
    "atomic_watch", "item_query", "item_count", "item_watch", "feed",  "other",      "link"};
constexpr std::array<double, 8> sibling_bounds{0, 1, 2, 3, 5, 10, 30, 100};

std::string name_of_outcome(std::size_t outcome) {
  return outcome == 0 ? "done" : std::string(name_of(static_cast<ErrorCode>(outcome - 1)));
}

bool is_idempotency_record(const ring::Key& key) {
  return key.kind == ring::KeyKind::internal && key.key().starts_with(ring::idempotency_prefix);
}

}  // namespace

RequestMetrics::RequestMetrics() : kinds_(kind_names.size()), siblings_(sibling_bounds) {}

bool RequestMetrics::is_watch(Kind kind) {
  return kind == Kind::atomic_watch || kind == Kind::item_watch || kind == Kind::feed || kind == Kind::link;
}

RequestMetrics::Kind RequestMetrics::kind_of(const port::ClientRequest& request) {
  if (const auto* get = std::get_if<port::GetRequest>(&request)) {
    if (is_idempotency_record(get->key)) return Kind::idempotency_step;
    const bool is_record = get->key.kind == ring::KeyKind::internal || get->key.kind == ring::KeyKind::upload_entry;
    return is_record ? Kind::other : Kind::get;
  }
  if (const auto* put = std::get_if<port::PutRequest>(&request)) {
    if (put->only_repeats || is_idempotency_record(put->key)) return Kind::idempotency_step;
    return put->tombstone ? Kind::remove : Kind::put;
  }
  if (const auto* atomic = std::get_if<port::AtomicRequest>(&request)) {
    if (atomic->watched_version) return Kind::atomic_watch;
    return atomic->operation.may_write() ? Kind::atomic_write : Kind::atomic_get;
  }
  if (const auto* query = std::get_if<port::QueryRequest>(&request))
    return query->shows == port::QueryRequest::Shows::count ? Kind::item_count : Kind::item_query;
  if (std::holds_alternative<port::ItemWatchRequest>(request)) return Kind::item_watch;
  if (std::holds_alternative<port::TouchRequest>(request)) return Kind::touch;
  if (std::holds_alternative<port::FeedRequest>(request)) return Kind::feed;
  if (std::holds_alternative<port::SiteRequest>(request) || std::holds_alternative<port::LinkWaitRequest>(request))
    return Kind::link;
  return std::holds_alternative<port::ScanRequest>(request) ? Kind::scan : Kind::other;
}

void RequestMetrics::on_answered(Kind kind, Duration took, const port::ClientReply& reply) {
  const auto* failure = std::get_if<port::Failure>(&reply);
  // Such a step is no request of a client, but its failure usually ends one.
  if (kind == Kind::idempotency_step) {
    if (failure == nullptr || failure->error.code == ErrorCode::not_found) return;
    kind = Kind::put;
  }
  OfKind& asked = kinds_[static_cast<std::size_t>(kind)];
  const std::size_t outcome = failure ? static_cast<std::size_t>(failure->error.code) + 1 : 0;
  ensure(outcome < outcomes_max, "more error codes than there are counters");
  ++asked.outcomes[outcome];
  asked.seconds.add(std::chrono::duration<double>(took).count());
  if (const auto* got = std::get_if<port::GetReply>(&reply)) siblings_.add(static_cast<double>(got->values.size()));
}

wire::RequestLoad RequestMetrics::total_load(std::uint64_t refused) const {
  wire::RequestLoad total{.requests = refused, .shed = refused};
  total.latencies.resize(bounds_of_times().size() + 1);
  for (const OfKind& kind : std::span(kinds_).first(std::to_underlying(Kind::other))) {
    const auto count = [&](ErrorCode code) { return kind.outcomes.at(static_cast<std::size_t>(code) + 1); };
    total.requests += std::reduce(kind.outcomes.begin(), kind.outcomes.end());
    total.shed += count(ErrorCode::overloaded);
    for (const ErrorCode code : {ErrorCode::unavailable, ErrorCode::timed_out, ErrorCode::in_doubt,
                                 ErrorCode::disk_full, ErrorCode::storage_failed})
      total.failed += count(code);
    if (!is_watch(static_cast<Kind>(&kind - kinds_.data())))
      std::ranges::transform(total.latencies, kind.seconds.counts(), total.latencies.begin(), std::plus());
  }
  return total;
}

wire::RequestLoad RequestMetrics::recent_load(std::uint64_t refused, Instant now) {
  wire::RequestLoad load = totals_.emplace_back(now, total_load(refused)).second;
  while (totals_.size() > 1 && now - totals_[1].first >= std::chrono::seconds(wire::RequestLoad::period_seconds))
    totals_.pop_front();
  const wire::RequestLoad& before = totals_.front().second;
  load.requests -= before.requests;
  load.failed -= before.failed;
  load.shed -= before.shed;
  std::ranges::transform(load.latencies, before.latencies, load.latencies.begin(), std::minus());
  return load;
}

void RequestMetrics::append_to(std::vector<port::Metric>& metrics) const {
  port::Metric requests{
      "starling_requests_total", "Completed client requests, by kind and outcome.", port::Metric::Type::counter, {}};
  port::Metric seconds{"starling_request_seconds",
                       "Latency of client requests, including failures and excluding watches.",
                       port::Metric::Type::histogram,
                       {}};
  port::Metric siblings{
      "starling_read_siblings", "Number of values (siblings) returned per read.", port::Metric::Type::histogram, {}};
  for (std::size_t kind = 0; kind < kinds_.size(); ++kind) {
    const std::string name(kind_names[kind]);
    for (std::size_t outcome = 0; outcome < outcomes_max; ++outcome)
      if (const std::uint64_t times = kinds_[kind].outcomes[outcome]; times > 0 || outcome == 0)
        requests.samples.push_back(
            {{{"kind", name}, {"outcome", name_of_outcome(outcome)}}, static_cast<double>(times)});
    if (!is_watch(static_cast<Kind>(kind))) kinds_[kind].seconds.append_to(seconds, {{"kind", name}});
  }
  siblings_.append_to(siblings, {});
  metrics.push_back(std::move(requests));
  metrics.push_back(std::move(seconds));
  metrics.push_back(std::move(siblings));
}

}  // namespace starling::runtime
