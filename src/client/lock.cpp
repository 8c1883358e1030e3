#include "starling/lock.hpp"

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <system_error>
#include <thread>

#include "base/base64.hpp"
#include "client/implementation.hpp"
#include "security/random.hpp"
#include "starling/atomic.hpp"

namespace starling::api {
namespace {

using LeaseClock = std::chrono::steady_clock;

constexpr milliseconds lease_min{100};
constexpr milliseconds renewal_timeout_min{500};

/// Sleeps until `time`. Returns false if `stop` came first.
bool sleep_until(LeaseClock::time_point time, const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_until(lock, stop, time, [] { return false; });
  return !stop.stop_requested();
}

std::string new_owner_id() {
  std::array<std::uint8_t, 18> bytes{};
  security::fill_random(bytes);
  return to_base64(std::string(bytes.begin(), bytes.end()));
}

}  // namespace

class Lock::Lease {
 public:
  Lease(Client& client, std::string_view name, const LockOptions& options)
      : keys_(client), name_(name), bucket_(options.bucket), ttl_(options.ttl) {}
  ~Lease() { (void)release(); }

  /// Takes the lock if it is free, and starts to renew it. Returns false if it has another holder.
  Result<bool> try_acquire() {
    version_ = 0;
    Result<bool> taken = claim();
    const bool in_doubt = !taken && taken.error().outcome == Outcome::in_doubt;
    if (in_doubt || (taken.value_or(false) && !is_fresh())) taken = claim();
    if (!taken) return final_error(std::move(taken).error(), in_doubt || version_ != 0);
    if (!*taken) return false;
    if (!is_fresh())
      return refuse(ErrorCode::unavailable, "taking the lock used up half of its lease: choose a longer ttl");
    token_ = version_;
    try {
      renewer_ = std::jthread([this](const std::stop_token& stop) { keep_renewing(stop); });
    } catch (const std::system_error& error) {
      return refuse(ErrorCode::overloaded, "cannot start the thread that renews the lock: " + error.code().message());
    }
    return true;
  }

  Result<void> release() {
    if (token_ == 0 || released_.exchange(true)) return {};
    renewer_ = {};
    for (;;) {
      const auto removed = keys_.remove(name_, {.bucket = bucket_, .if_version = version_});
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

 private:
  LeaseClock::time_point gives_up_at() const { return expires() - ttl_ / 4; }
  bool is_fresh() const { return LeaseClock::now() < expires() - ttl_ / 2; }

  /// Creates or rewrites the key with a full lease. Returns false if the key is not this owner's.
  Result<bool> claim(std::optional<LeaseClock::time_point> deadline = {}, const std::stop_token& stop = {}) {
    for (;;) {
      const auto sent = LeaseClock::now();
      AtomicOptions options{.bucket = bucket_, .if_version = version_, .ttl = ttl_, .stop = stop};
      if (deadline) options.timeout = std::max(1ms, std::chrono::ceil<milliseconds>(*deadline - sent));
      const auto written = keys_.put(name_, owner_, options);
      if (!written) return written.error();
      if (!written->applied && written->value != owner_) return false;
      version_ = written->version;
      if (!written->applied) continue;  // an earlier attempt was applied, at an unknown time
      if (token_ != 0 && LeaseClock::now() >= gives_up_at()) return false;  // a lost lock stays lost
      began_ = sent;
      return true;
    }
  }

  void keep_renewing(const std::stop_token& stop) {
    leave_signals_to_others();
    for (auto next = began_.load() + ttl_ / 4; sleep_until(next, stop) && held();) {
      const auto deadline = LeaseClock::now() + std::max(ttl_ / 4, renewal_timeout_min);
      const Result<bool> renewed = claim(std::min(deadline, gives_up_at()), stop);
      if (renewed && !*renewed) break;
      next = renewed ? began_.load() + ttl_ / 4 : std::min(LeaseClock::now() + ttl_ / 50, gives_up_at());
    }
    if (!released_) lost_.request_stop();
  }

  AtomicKeys keys_;
  const std::string name_;
  const std::string bucket_;
  const milliseconds ttl_;
  const std::string owner_{new_owner_id()};
  std::uint64_t token_{};                      ///< 0 until the lock is acquired
  std::uint64_t version_{};                    ///< the key's last known version; belongs to the renewer while it runs
  std::atomic<LeaseClock::time_point> began_;  ///< when the last applied put was sent: its lease began no earlier
  std::atomic<bool> released_{};
  std::stop_source lost_;
  std::jthread renewer_;
};

Result<Lock> Lock::acquire(Client& client, std::string_view name, const LockOptions& options) {
  if (options.ttl < lease_min || options.ttl > longest_wait)
    return refuse(ErrorCode::invalid, "the ttl of a lock must be between 100 ms and a year");
  const auto deadline = LeaseClock::now() + std::clamp(options.wait.value_or(longest_wait), 0ms, longest_wait);
  auto lease = std::make_unique<Lease>(client, name, options);
  Random jitter(request_id_of({}));
  for (std::uint32_t attempts = 1;; ++attempts) {
    Result<bool> taken = lease->try_acquire();
    if (!taken) {
      if (taken.error().code == ErrorCode::timed_out) taken.error().code = ErrorCode::unavailable;
      return std::move(taken).error();
    }
    if (*taken) return Lock(std::move(lease));
    const auto now = LeaseClock::now();
    const Duration pause = pause_before_retry(ErrorCode::overloaded, attempts, jitter);
    if (now >= deadline || !sleep_until(std::min(now + pause, deadline), options.stop))
      return refuse(ErrorCode::timed_out, "the lock has another holder");
  }
}

Lock::Lock(std::unique_ptr<Lease> lease) : lease_(std::move(lease)) {}
Lock::~Lock() = default;
Lock::Lock(Lock&&) noexcept = default;
Lock& Lock::operator=(Lock&&) noexcept = default;

std::uint64_t Lock::token() const { return lease_->token(); }
bool Lock::held() const { return lease_ && lease_->held(); }
std::stop_token Lock::lost() const { return lease_->lost(); }
LeaseClock::time_point Lock::expires() const { return lease_->expires(); }
Result<void> Lock::release() { return lease_ ? lease_->release() : Result<void>(); }

}  // namespace starling::api
