#include "starling/lock.hpp"

#include <atomic>
#include <condition_variable>
#include <cstdio>
#include <mutex>
#include <system_error>
#include <thread>

#include "base/base64.hpp"
#include "client/implementation.hpp"
#include "client/session_writes.hpp"
#include "client/waiting.hpp"
#include "security/random.hpp"
#include "starling/atomic.hpp"

namespace starling::api {
namespace {

using LeaseClock = std::chrono::steady_clock;

constexpr milliseconds lease_min{100};
constexpr milliseconds renewal_timeout_min{500};
/// The bounds of the time for which a waiter's place lasts. A waiter that crashes delays the others this long.
constexpr milliseconds place_min{1000};
constexpr milliseconds place_max{10'000};
constexpr int slow_claims_max = 5;

milliseconds time_until(LeaseClock::time_point time) {
  return std::chrono::ceil<milliseconds>(time - LeaseClock::now());
}

/// Returns whether the error may come from a cluster that has no queues yet.
bool lacks_queues(const Error& error) {
  return error.code == ErrorCode::invalid || error.code == ErrorCode::unsupported;
}

std::string new_owner_id() {
  std::array<std::uint8_t, 18> bytes{};
  security::fill_random(bytes);
  return to_base64(std::string(bytes.begin(), bytes.end()));
}

}  // namespace

/// One owner's claim on a lock, from its place in the queue to its release.
class Lock::Lease {
 public:
  Lease(Client& client, std::string_view name, const LockOptions& options)
      : keys_(client),
        claims_(client, request_id_of({})),
        name_(name),
        bucket_(options.bucket),
        ttl_(options.ttl),
        min_hold_(options.min_hold) {}
  ~Lease() { token_ == 0 ? withdraw() : void(release()); }

  /// Waits for the lock, and starts to renew it. A waiter's writes are never stopped, because a cluster with older
  /// nodes would apply an abandoned put after the withdrawal. They end within a few attempts instead.
  Result<void> acquire(const LockOptions& options, const ClientOptions& limits) {
    const milliseconds wait = std::clamp(options.wait.value_or(longest_wait), 0ms, longest_wait);
    const auto deadline = LeaseClock::now() + wait;
    if (wait > 0ms) {
      place_ = std::clamp(ttl_, place_min, place_max);
      timeout_ = std::min(limits.timeout, 3 * limits.attempt_timeout);
    }
    Random jitter(request_id_of({}));
    std::optional<ErrorCode> reported;
    auto warn_at = LeaseClock::now() + limits.timeout;
    for (std::uint32_t attempts = 1; !options.stop.stop_requested(); ++attempts) {
      const auto renew_place_at = LeaseClock::now() + place_ / 3;
      const Result<bool> taken = try_acquire();
      if (options.stop.stop_requested()) break;
      if (taken.value_or(false)) return start_renewing();
      Error reason =
          taken ? Error{ErrorCode::timed_out, Outcome::refused, "the lock has another holder"} : taken.error();
      if (!taken && reason.code == ErrorCode::timed_out) reason.code = ErrorCode::unavailable;
      if (!is_outage(reason) || LeaseClock::now() >= deadline) return reason;
      if (options.on_wait && std::exchange(reported, reason.code) != reason.code) options.on_wait(reason);
      if (taken) warn_at = renew_place_at + limits.timeout;
      if (!taken && !options.on_wait && LeaseClock::now() >= warn_at) {
        warn_at = LeaseClock::time_point::max();
        std::fprintf(stderr, "starling: still waiting for the lock '%s' through an outage; `wait` limits that: %s\n",
                     name_.c_str(), reason.message.c_str());
      }
      if (!taken || polls() || !await_turn(std::min(renew_place_at, deadline), options.stop)) {
        const Duration pause = pause_before_retry({ErrorCode::overloaded}, attempts, jitter);
        sleep_until(std::min(LeaseClock::now() + pause, deadline), options.stop);
      }
      // A poller has not seen the key since its pause began, and tries once more.
      if (!polls() && LeaseClock::now() >= deadline) return reason;
    }
    return refuse(ErrorCode::timed_out, "the wait for the lock was stopped");
  }

  Result<void> release() {
    if (released_.exchange(true)) return {};
    renewer_ = {};
    for (;;) {
      AtomicOptions options{.bucket = bucket_, .if_version = version_};
      if (const milliseconds left = hold_left(); left > 0ms) options.ttl = left;
      const auto removed = options.ttl ? keys_.put(name_, owner_, options) : keys_.remove(name_, options);
      if (removed && removed->applied) return {};
      if (!removed && removed.error().outcome == Outcome::refused) return removed.error();
      // Either the delete is in doubt, or a renewal in doubt may have changed the version.
      const auto current = keys_.get(name_, {.bucket = bucket_});
      if (!current) return final_error(current.error(), !removed);
      if (!removed) return current->value == owner_ ? Result<void>(removed.error()) : Result<void>();
      if (current->value != owner_)
        return refuse(ErrorCode::not_found, "the lock was lost before its release: it expired, or its key was changed");
      version_ = current->version;
    }
  }

  std::uint64_t token() const { return token_; }
  bool held() const { return !released_ && !lost_.stop_requested() && LeaseClock::now() < gives_up_at(); }
  std::stop_token lost() const { return lost_.get_token(); }
  LeaseClock::time_point expires() const { return began_.load() + ttl_; }
  std::optional<Error> renewal_error() const {
    const std::lock_guard lock(mutex_);
    return renewal_error_;
  }

 private:
  LeaseClock::time_point gives_up_at() const { return expires() - ttl_ / 4; }
  bool is_fresh() const { return LeaseClock::now() < expires() - ttl_ / 2; }
  bool polls() const { return LeaseClock::now() < polls_until_; }
  milliseconds hold_left() const { return token_ == 0 ? min_hold_ : time_until(acquired_ + min_hold_); }

  /// Takes the lock if it is free or has been passed to this owner. Otherwise returns false, and a waiter is queued.
  Result<bool> try_acquire() {
    Result<bool> taken = claim(timeout_);
    // A waiter settles a doubt in its next attempt.
    const bool in_doubt = place_ == 0ms && !taken && taken.error().outcome == Outcome::in_doubt;
    if (in_doubt) taken = claim(timeout_);
    if (in_doubt && !taken && taken.error().outcome == Outcome::in_doubt) {
      const auto current = keys_.get(name_, {.bucket = bucket_});
      if (current && current->found() && current->value != owner_) return false;
    }
    for (int claims = 1; claims < slow_claims_max && taken.value_or(false) && !is_fresh(); ++claims)
      taken = claim(timeout_);
    if (!taken && place_ == 0ms) return final_error(std::move(taken).error(), in_doubt || version_ != 0);
    return taken;
  }

  /// Waits until the key is absent or this owner's, at most until `time`. Returns false if it cannot be watched.
  bool await_turn(LeaseClock::time_point time, const std::stop_token& stop) {
    while (const auto state = watch(others_version_, time, stop)) {
      if (!*state) return false;
      const AtomicValue& seen = **state;
      if (seen.value == owner_) version_ = seen.version;
      if (seen.value == owner_ || !seen.found()) break;
      others_version_ = seen.version;
    }
    return true;
  }

  /// Leaves the queue, and frees the key if it has become this owner's.
  void withdraw() {
    if (!may_have_claim_) return;
    const auto removed = claims_.remove(name_, {.bucket = bucket_, .timeout = timeout_, .if_value = owner_});
    if (removed || !lacks_queues(removed.error())) return;
    const auto current = keys_.get(name_, {.bucket = bucket_, .timeout = timeout_});
    if (current && current->value == owner_)
      (void)keys_.remove(name_, {.bucket = bucket_, .if_version = current->version, .timeout = timeout_});
  }

  /// Returns the result of a watch, or nothing at `time` or `stop`. It is punctual however slow the cluster is.
  std::optional<Result<AtomicValue>> watch(std::uint64_t version, LeaseClock::time_point time,
                                           const std::stop_token& stop) {
    const milliseconds left = std::min(time_until(time), Client::Impl::server_timeout_max);
    if (left <= 0ms || stop.stop_requested()) return std::nullopt;
    struct Answer {
      std::mutex mutex;
      std::condition_variable_any arrived;
      std::optional<Result<AtomicValue>> state;
    };
    const auto answer = std::make_shared<Answer>();
    std::stop_source abandon;
    keys_.watch(name_, version, {.bucket = bucket_, .timeout = left, .stop = abandon.get_token()},
                [answer](Result<AtomicValue> state) {
                  const std::lock_guard lock(answer->mutex);
                  answer->state = std::move(state);
                  answer->arrived.notify_one();
                });
    std::unique_lock lock(answer->mutex);
    answer->arrived.wait_until(lock, stop, time, [&] { return answer->state.has_value(); });
    abandon.request_stop();
    return std::move(answer->state);
  }

  /// Creates or rewrites the key with a full lease. Returns false if the key is not this owner's.
  Result<bool> claim(milliseconds timeout, const std::stop_token& stop = {}) {
    for (const auto deadline = LeaseClock::now() + timeout;;) {
      const auto sent = LeaseClock::now();
      AtomicOptions options{
          .bucket = bucket_, .if_version = version_, .ttl = std::max(ttl_, hold_left()), .stop = stop};
      if (timeout > 0ms) options.timeout = std::max(1ms, time_until(deadline));
      const bool queues = version_ == 0 && place_ > 0ms && !polls();
      if (queues) options.queue = place_;
      const auto written = token_ == 0 ? claims_.put(name_, owner_, options) : keys_.put(name_, owner_, options);
      may_have_claim_ |= written ? written->applied || queues : written.error().outcome == Outcome::in_doubt;
      if (!written && queues && lacks_queues(written.error())) {
        polls_until_ = sent + place_max;  // the upgrade may be finished by then
        continue;
      }
      if (!written) return written.error();
      if (!written->applied && written->value != owner_) {
        others_version_ = written->version;
        if (token_ != 0 || version_ == 0) return false;
        version_ = 0;  // this waiter has missed its turn, and starts again
        continue;
      }
      version_ = written->version;
      if (!written->applied) continue;  // the key became this owner's at an unknown time
      if (token_ != 0 && LeaseClock::now() >= gives_up_at()) return false;  // a lost lock stays lost
      began_ = sent;
      return true;
    }
  }

  Result<void> start_renewing() {
    if (!is_fresh())
      return refuse(ErrorCode::unavailable, "taking the lock used up half of its lease: choose a longer ttl");
    token_ = version_;
    acquired_ = began_;
    try {
      renewer_ = std::jthread([this](const std::stop_token& stop) { keep_renewing(stop); });
    } catch (const std::system_error& error) {
      token_ = 0;
      return refuse(ErrorCode::overloaded, "cannot start the thread that renews the lock: " + error.code().message());
    }
    return {};
  }

  /// Waits until a renewal is due. Returns false if `stop` comes first, or if the key ceases to be this owner's.
  bool await_renewal(LeaseClock::time_point time, const std::stop_token& stop) {
    while (const auto state = watch(version_, time, stop)) {
      if (!*state) {
        sleep_until(is_outage(state->error()) ? std::min(time, LeaseClock::now() + outage_pause) : time, stop);
      } else if (const AtomicValue& seen = **state; seen.version != version_) {
        if (seen.value != owner_) return false;
        version_ = seen.version;
        break;  // its deadline is unknown
      }
    }
    return !stop.stop_requested();
  }

  void record_renewal(const Result<bool>& renewed) {
    const std::lock_guard lock(mutex_);
    if (renewed) return renewal_error_.reset();
    // The end of the lease cuts the last attempts short, and their timeouts would hide the cause.
    const ErrorCode code = renewed.error().code;
    if (!renewal_error_ || (code != ErrorCode::timed_out && code != ErrorCode::in_doubt))
      renewal_error_ = renewed.error();
  }

  void keep_renewing(const std::stop_token& stop) {
    leave_signals_to_others();
    for (auto next = began_.load() + ttl_ / 4; await_renewal(next, stop) && held();) {
      const milliseconds timeout = std::clamp(time_until(gives_up_at()), 1ms, std::max(ttl_ / 4, renewal_timeout_min));
      const Result<bool> renewed = claim(timeout, stop);
      if (renewed && !*renewed) break;
      if (!stop.stop_requested()) record_renewal(renewed);
      next = renewed ? began_.load() + ttl_ / 4 : std::min(LeaseClock::now() + ttl_ / 50, gives_up_at());
    }
    if (held()) record_renewal(refuse(ErrorCode::not_found, "its key was changed or deleted"));
    if (!released_) lost_.request_stop();
  }

  AtomicKeys keys_;
  SessionWrites claims_;  ///< the writes up to the acquisition, so that the withdrawal ends them all
  const std::string name_;
  const std::string bucket_;
  const milliseconds ttl_;
  const milliseconds min_hold_;
  const std::string owner_{new_owner_id()};

  // While acquiring.
  milliseconds place_{};                ///< how long a place in the queue lasts; zero: this owner does not wait
  milliseconds timeout_{};              ///< of a write; zero: the client's
  LeaseClock::time_point polls_until_;  ///< until then, the cluster is assumed to have no queues
  std::uint64_t others_version_{};      ///< the key's last known version under another holder
  bool may_have_claim_{};               ///< the key or its queue may name this owner

  LeaseClock::time_point acquired_;
  std::uint64_t token_{};                      ///< 0 until the lock is acquired
  std::uint64_t version_{};                    ///< the last known under this owner; the renewer's while it runs
  std::atomic<LeaseClock::time_point> began_;  ///< when the last applied put was sent: its lease began no earlier
  std::atomic<bool> released_{};
  mutable std::mutex mutex_;
  std::optional<Error> renewal_error_;  ///< under the mutex
  std::stop_source lost_;
  std::jthread renewer_;
};

Result<Lock> Lock::acquire(Client& client, std::string_view name, const LockOptions& options) {
  if (options.ttl < lease_min || options.ttl > longest_wait)
    return refuse(ErrorCode::invalid, "the ttl of a lock must be between 100 ms and a year");
  if (options.min_hold < 0ms || options.min_hold > longest_wait)
    return refuse(ErrorCode::invalid, "the minimum hold time of a lock must be between 0 and a year");
  auto lease = std::make_unique<Lease>(client, name, options);
  Result<void> acquired = lease->acquire(options, client.impl_->background.options());
  if (!acquired) return std::move(acquired).error();
  return Lock(std::move(lease));
}

Lock::Lock(std::unique_ptr<Lease> lease) : lease_(std::move(lease)) {}
Lock::~Lock() = default;
Lock::Lock(Lock&&) noexcept = default;
Lock& Lock::operator=(Lock&&) noexcept = default;

std::uint64_t Lock::token() const { return lease_->token(); }
bool Lock::held() const { return lease_ && lease_->held(); }
std::stop_token Lock::lost() const { return lease_->lost(); }
LeaseClock::time_point Lock::expires() const { return lease_->expires(); }
std::optional<Error> Lock::renewal_error() const { return lease_->renewal_error(); }
Result<void> Lock::release() { return lease_ ? lease_->release() : Result<void>(); }

}  // namespace starling::api
