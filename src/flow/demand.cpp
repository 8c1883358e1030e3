#include "flow/demand.hpp"

#include <algorithm>

#include "base/planted.hpp"
#include "base/transfer_time.hpp"
#include "port/outbox.hpp"

namespace starling::flow {
namespace {

/// The cost of one row of a page, without its value.
constexpr std::uint64_t row_cost = 128;

template <class T>
concept Listing = port::OneOf<T, port::ScanRequest, port::QueryRequest, port::BackupScanRequest>;
template <class T>
concept PlainRead = port::OneOf<T, port::GetRequest, port::BackupGetRequest>;
template <class T>
concept PlainWrite = port::OneOf<T, port::PutRequest, port::TouchRequest, port::RestoreRequest, port::RewindRequest>;
template <class T>
concept Watch = std::same_as<T, port::ItemWatchRequest>;
template <class T>
concept DataRequest = Listing<T> || Watch<T> || PlainRead<T> || PlainWrite<T> || std::same_as<T, port::AtomicRequest>;

template <DataRequest T>
RequestKind kind_of(const T& request) {
  if constexpr (Listing<T>) {
    return RequestKind::listing;
  } else if constexpr (Watch<T>) {
    return RequestKind::watch;
  } else if constexpr (std::same_as<T, port::AtomicRequest>) {
    if (request.operation.renews_lease() && !planted(Bug::renewal_waits)) return RequestKind::renewal;
    return request.operation.may_write() ? RequestKind::write : RequestKind::read;
  } else {
    if (request.key.kind == ring::KeyKind::chunk) return RequestKind::chunk;
    return PlainRead<T> ? RequestKind::read : RequestKind::write;
  }
}

template <DataRequest T>
ring::KeyKind key_kind_of(const T& request) {
  if constexpr (port::OneOf<T, port::GetRequest, port::PutRequest>) return request.key.kind;
  return {};
}

template <DataRequest T>
BytesView bucket_of(const T& request) {
  if constexpr (requires { request.key; }) return request.key.bucket();
  if constexpr (requires { request.bucket; }) return request.bucket;
  if constexpr (requires { request.range; })
    if (const auto names = ring::split_item(request.range.collection)) return names->bucket;
  return {};
}

template <DataRequest T>
std::size_t bytes_sent_with(const T& request) {
  if constexpr (requires { request.value; }) return request.value.size();
  if constexpr (requires { request.operation; }) return request.operation.value.size();
  if constexpr (requires { request.state; }) return request.state.size();
  return 0;
}

/// Most writes read their key first.
template <DataRequest T>
std::uint64_t accesses_of(const T& request) {
  if constexpr (std::same_as<T, port::AtomicRequest>) return request.operation.may_write() ? 2 : 1;
  if constexpr (std::same_as<T, port::PutRequest>)
    return !request.context && (request.tombstone || request.replace == true) ? 2 : 1;
  return PlainRead<T> ? 1 : 2;
}

/// Even the shortest watch has the time for one read.
template <DataRequest T>
Duration timeout_of(const T& request, Duration default_timeout) {
  if constexpr (Watch<T>) return std::max(request.timeout.value_or(T::default_timeout), default_timeout);
  return request.timeout ? *request.timeout : timeout_for_size(default_timeout, bytes_sent_with(request));
}

template <DataRequest T>
Demand demand_of_one(const T& request, const port::Priority& priority, Duration default_timeout) {
  const std::uint64_t user = priority.user;
  const RequestKind kind = kind_of(request);
  const BytesView bucket = user != 0 ? BytesView() : bucket_of(request);
  return {.kind = kind,
          .tenant = bucket.empty() ? user : hash64(bucket),
          .cost = accesses_of(request) * access_cost + bytes_sent_with(request),
          .steps = 1 + priority.steps_left,
          .returns_values = PlainRead<T> || Listing<T> || Watch<T> || kind == RequestKind::read,
          .is_patient = priority.is_patient,
          .key_kind = key_kind_of(request),
          .timeout = timeout_of(request, default_timeout)};
}

std::uint64_t bytes_in(const std::vector<Bytes>& values) {
  std::uint64_t bytes = 0;
  for (const Bytes& value : values) bytes += value.size();
  return bytes;
}

}  // namespace

std::optional<Demand> demand_of(const port::ClientAsked& asked, Duration default_timeout) {
  return std::visit(
      [&]<class T>(const T& request) -> std::optional<Demand> {
        if constexpr (std::same_as<T, port::AtomicRequest>)
          if (request.watched_version) return std::nullopt;
        if (Watch<T> && planted(Bug::watches_not_limited)) return std::nullopt;
        if constexpr (DataRequest<T>) return demand_of_one(request, asked.priority, default_timeout);
        return std::nullopt;
      },
      asked.request);
}

std::uint64_t cost_of(const port::ClientReply& reply) {
  if (const auto* get = std::get_if<port::GetReply>(&reply)) return bytes_in(get->values);
  if (const auto* atomic = std::get_if<port::AtomicReply>(&reply)) return atomic->value.size();
  std::uint64_t cost = 0;
  if (const auto* page = std::get_if<port::ScanReply>(&reply)) {
    cost = page->count * row_cost;
    if (page->packed) cost += page->packed->size() * row_cost + page->packed->payload_bytes();
    for (const auto& item : page->items) cost += row_cost + item.key.size() + bytes_in(item.values);
  }
  if (const auto* backup = std::get_if<port::BackupReply>(&reply))
    for (const auto& item : backup->items) cost += row_cost + bytes_in(item.states);
  return cost;
}

void add_wait(port::ClientRequest& request, const Demand& demand, Duration waited) {
  const auto waited_ms = static_cast<std::uint64_t>(waited / 1ms);
  std::visit(
      [&]<class T>(T& one) {
        Duration timeout = demand.timeout;
        if constexpr (Watch<T>) timeout = one.timeout.value_or(T::default_timeout);
        if constexpr (DataRequest<T>)
          if (!demand.is_patient) one.timeout = std::max<Duration>(timeout - waited, 1ms);
        if constexpr (requires { one.delay_ms; }) one.delay_ms += waited_ms;
        if constexpr (std::same_as<T, port::AtomicRequest>)
          if (auto& age = one.operation.retry_age_ms; age || (waited >= 1s && one.operation.request_id != 0))
            age = age.value_or(0) + waited_ms;
      },
      request);
}

}  // namespace starling::flow
