#include "sim/workloads/fetch_clients.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "base/ensure.hpp"

namespace starling::sim {
namespace {

constexpr std::size_t fetched_counters = 2;
constexpr std::size_t adds_per_counter = 20;
constexpr std::size_t bits_per_add = 3;
constexpr std::size_t replaced_keys = 30;
constexpr int fetch_attempts = 6;
constexpr std::size_t gateway_steps_max = 6;

}  // namespace

void FetchClients::start(Instant until) {
  until_ = until;
  for (std::size_t number = 0; number < fetched_counters; ++number) {
    Counter& counter = counters_.emplace_back(Counter{fmt::format("/v1/atomic/{}?bucket={}", number, bucket)});
    for (std::size_t add = 0; add < adds_per_counter; ++add)
      world_.agenda().after(time_before(until), [this, &counter] { add_to(counter); });
  }
  for (std::size_t number = 0; number < replaced_keys; ++number) {
    Replacement& key = replacements_.emplace_back();
    key.target = number % 3 == 0 ? fmt::format("/v1/items/{}?bucket={}&collection=c", number, bucket)
                                 : fmt::format("/v1/kv/{}?bucket={}", number, bucket);
    world_.agenda().after(time_before(until), [this, &key] { write_and_replace(key); });
  }
}

Duration FetchClients::time_before(Instant until) {
  return 1ms * static_cast<int>(random_.below(std::max<Duration>(until - world_.now(), 1ms) / 1ms));
}

HttpRequest FetchClients::with_new_key(HttpRequest request) {
  const std::string uuid = fmt::format("{:032x}", random_.nonzero());
  if (random_.chance(2, 3)) return request.with("Idempotency-Key", uuid);
  request.target += "&request_id=" + uuid;
  return request;
}

void FetchClients::add_to(Counter& counter) {
  const std::uint64_t addend = std::uint64_t{1} << (bits_per_add * counter.adds.size());
  const HttpRequest add{"POST", fmt::format("{}&add={}", counter.target, addend)};
  send(counter.adds.emplace_back(Write{with_new_key(add), world_.now()}));
}

void FetchClients::write_and_replace(Replacement& key) {
  HttpRequest put{"PUT", key.target, "first"};
  if (random_.chance(1, 2)) put.target += "&replace";
  if (random_.chance(1, 4)) put = put.with("If-None-Match", "*");
  key.first = {with_new_key(put), world_.now()};
  attempt(key.first.request, [this, &key](const HttpResponse&) {
    attempt({"GET", key.target}, [this, &key](const HttpResponse& read) {
      if (read.status == 200) replace(key, read.header("Starling-Context"));
      world_.agenda().after(time_before(until_), [this, &key] { send(key.first); });
    });
  });
}

void FetchClients::replace(Replacement& key, const std::string& context) {
  const auto request =
      random_.chance(1, 3) ? HttpRequest{"DELETE", key.target} : HttpRequest{"PUT", key.target, "second"};
  key.second.request = with_new_key(request.with("Starling-Context", context));
  send(key.second);
}

// --- The loop ---

void FetchClients::attempt(const HttpRequest& request, const Answered& then) {
  HostIndex host = 0;
  do host = random_.below(world_.hosts());
  while (!world_.in_service(host));
  const auto once = [then, ended = std::make_shared<bool>()](const HttpResponse& response) {
    if (!std::exchange(*ended, true)) then(response);
  };
  const bool has_faults = world_.now() < until_;
  std::optional<std::size_t> breaks_at;
  if (has_faults && random_.chance(1, 2)) breaks_at = 1 + random_.below(gateway_steps_max);
  send_http(world_.host(host), request, once, breaks_at);
  // A hasty client has several attempts running at once.
  const Duration timeout = has_faults && random_.chance(1, 5) ? time_before(world_.now() + 10ms) : 3s;
  world_.agenda().after(timeout, [once] { once({}); });
}

void FetchClients::fetch(const HttpRequest& request, int attempts, const Answered& then) {
  ++fetching_;
  attempt(request, [=, this](const HttpResponse& response) {
    const bool is_final = response.status != 0 && response.status < 500;
    world_.agenda().after(response.status >= 500 ? 200ms : 0ms, [=, this] {
      --fetching_;
      is_final || attempts == 1 ? then(response) : fetch(request, attempts - 1, then);
    });
  });
}

void FetchClients::send(Write& write) {
  if (write.request.verb.empty()) return;
  fetch(write.request, fetch_attempts, [this, &write](const HttpResponse& response) {
    write.acknowledged |= response.status == 200;
    if (response.status == 422) verdict_.report("idempotency", 0, write.request.target + " is taken for another write");
  });
}

// --- The rule ---

void FetchClients::verify(const Clocks& clocks) {
  const auto drain = [this] { ensure(world_.run_until([this] { return fetching_ == 0; }, 60s), "every fetch ends"); };
  for (Counter& counter : counters_)
    for (Write& add : counter.adds) send(add);
  for (Replacement& key : replacements_) send(key.first);
  drain();
  for (const Counter& counter : counters_)
    fetch({"GET", counter.target}, fetch_attempts, [&](const HttpResponse& read) { check(counter, read, clocks); });
  for (const Replacement& key : replacements_)
    fetch({"GET", key.target + "&r=quorum"}, fetch_attempts,
          [&](const HttpResponse& read) { check(key, read, clocks); });
  drain();
}

void FetchClients::check(const Counter& counter, const HttpResponse& read, const Clocks& clocks) {
  if (read.status != 200 && read.status != 404) return;  // the rule "availability" judges that
  std::uint64_t digits = read.status == 200 ? std::stoull(read.body) : 0;
  for (const Write& add : counter.adds) {
    const std::uint64_t times = digits % (1U << bits_per_add);
    digits >>= bits_per_add;
    judge(add, times == 1 || (times == 0 && !add.acknowledged),
          fmt::format("{} has counted {} times", add.request.target, times), clocks);
  }
}

void FetchClients::check(const Replacement& key, const HttpResponse& read, const Clocks& clocks) {
  if (read.status != 200 && read.status != 300 && read.status != 404) return;
  const Write& last = key.second.request.verb.empty() ? key.first : key.second;
  if (!last.acknowledged) return;
  const Bytes shown = read.status == 404 ? Bytes() : read.body;
  judge(key.first, shown == last.request.body,
        fmt::format("{} holds '{}', not '{}'", key.first.request.target, shown, last.request.body), clocks);
}

void FetchClients::judge(const Write& write, bool holds, const std::string& fault, const Clocks& clocks) {
  const auto may_forget = [&](const Loss& loss) {
    return loss.may_go_unnoticed() && std::max(loss.until, loss.shows) >= write.began;
  };
  const auto may_misdate = [&](const Clocks::Fault& one) {
    return one.kind == Exemption::wrong_clocks && one.until >= write.began;
  };
  if (!holds && std::ranges::any_of(clocks.faults, may_misdate))
    return verdict_.coverage.excuse("idempotency", Exemption::wrong_clocks);
  if (!holds && std::ranges::any_of(world_.losses(), may_forget))
    return verdict_.coverage.excuse("idempotency", Exemption::unnoticed_rollback);
  verdict_.coverage.judge("idempotency");
  if (!holds) verdict_.report("idempotency", 0, fault);
}

}  // namespace starling::sim
