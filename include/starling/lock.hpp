#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "starling/bindings.hpp"
#include "starling/client.hpp"

namespace starling::api {

struct LockOptions {
  std::string bucket{};  ///< empty: the default bucket
  /// The lease, from 100 ms to a year: a holder that crashes blocks the others this long.
  std::chrono::milliseconds ttl{10'000};
  /// How long to wait for other holders and through outages. Zero: not at all. Unset: without limit.
  std::optional<std::chrono::milliseconds> wait{};
  std::stop_token stop{};  ///< ends the wait
  /// The name stays taken at least this long after the acquisition, also after a release or a crash. With a `wait` of
  /// zero, a job that several hosts start within this time runs once.
  std::chrono::milliseconds min_hold{};
  /// Called on the acquiring thread when the wait begins or its reason changes. `timed_out` means another holder.
  /// Without it, an outage that outlasts the client's timeout is reported on standard error.
  std::function<void(const Error& reason)> on_wait{};

  using Bindings = BoundMembers<&LockOptions::bucket, &LockOptions::ttl, &LockOptions::wait, &LockOptions::stop,
                                &LockOptions::min_hold, &LockOptions::on_wait>;
};

/// A cluster-wide lock with a lease, stored as the atomic key of its name:
///
///     auto lock = Lock::acquire(*client, "nightly-report");
///     while (lock && lock->held() && more_to_do()) do_a_step(lock->token());
///
/// A thread renews the lease after each quarter of it. A process can pause for longer than any lease, so the guarded
/// resource should refuse a token lower than the highest it has seen. Waiters are served in order of arrival. The lock
/// is not reentrant.
///
/// The const members are thread-safe. The client must outlive the lock, and its callbacks must not acquire or release.
class Lock {
 public:
  /// Waits for the lock and returns it. `timed_out` means that another holder outlasted the wait, or that the wait was
  /// stopped. A failed call leaves nothing taken or queued, unless an outage prevents that: then its claim expires.
  static Result<Lock> acquire(Client& client, std::string_view name, const LockOptions& options = {});
  /// Releases the lock.
  ~Lock();
  Lock(Lock&&) noexcept;
  Lock& operator=(Lock&&) noexcept;

  /// Returns the fencing token, which is higher than that of every earlier holder.
  std::uint64_t token() const;
  /// Returns false once the lock is released or lost. It counts as lost as soon as its key changes, or when only a
  /// quarter of the lease is left.
  bool held() const;
  /// Returns a token that is stopped when the lock is lost. Its callbacks must not release the lock.
  std::stop_token lost() const;
  /// Returns the earliest time at which the present lease can run out.
  std::chrono::steady_clock::time_point expires() const;
  /// Returns why the lease has not been renewed since the last success, which explains a lost lock. `not_found` means
  /// that the key was changed. Returns nothing if no renewal has failed, as when the process was paused.
  std::optional<Error> renewal_error() const;

  /// Stops renewing and deletes the key if this holder still owns it. Fails with `not_found` if it does not. After
  /// another error the lease runs out by itself. Within `min_hold`, it sets the key to expire at the end of that
  /// time, and does not wait. Later calls do nothing.
  Result<void> release();

 private:
  class Lease;
  explicit Lock(std::unique_ptr<Lease> lease);
  std::unique_ptr<Lease> lease_;
};

}  // namespace starling::api
