#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <expected>
#include <future>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "backup/quorums.hpp"
#include "starling/client.hpp"

/// What backup, restore, export and import share.
namespace starling::backup {

struct Failure {
  enum class Kind : std::uint8_t {
    usage,    ///< the arguments name nothing that can be used
    local,    ///< a file failed, or the job was cancelled
    cluster,  ///< a request failed with `error.code`
  };
  Kind kind{};
  api::Error error;
};
template <class T = void>
using Outcome = std::expected<T, Failure>;

std::unexpected<Failure> usage_error(std::string message);
std::unexpected<Failure> local_error(std::string message);
std::unexpected<Failure> cluster_error(api::Error error);
/// Returns "PATH cannot be VERB: " and the text of errno.
std::unexpected<Failure> file_error(std::string_view path, std::string_view verb);

/// Follows a job. Only cancelled() is also called from other threads than the job's.
class Observer {
 public:
  virtual ~Observer() = default;
  /// `share` is between 0 and 1, if the end is known.
  virtual void progress(std::optional<double> share, std::uint64_t keys, std::uint64_t bytes, std::uint64_t items) = 0;
  virtual void note(std::string_view message) = 0;
  /// Reports a key, line or file that failed. The job continues with the others.
  virtual void skipped(const Failure& failure) = 0;
  virtual bool cancelled() const = 0;
};

/// How long a job waits for an unavailable cluster: about the time that a node takes to restart.
inline constexpr std::chrono::milliseconds outage_timeout{30'000};

struct Environment {
  api::Client& client;  ///< without ClientOptions::fail_fast, to outlast restarts
  Observer& observer;
  api::Level r, w;
  std::chrono::milliseconds timeout;  ///< of one page
  Quorums quorums{};
  mutable std::optional<std::chrono::milliseconds> clock_offset{};  ///< see now_ms()

  /// Returns the level at which a backup or an export reads plain keys: `r` if given, and never a default for reads.
  api::Level save_level() const;
  /// Says so if that level is unusual: above a majority, or too low to find every write.
  void note_save_level() const;

  /// Return options under which the client retries through an outage. The read is one that precedes a write. A write
  /// ignores the bucket's default TTL and conflict rule.
  api::ReadOptions read_options(std::string bucket = {}) const;
  api::WriteOptions write_options(std::string bucket = {}, std::string context = {}, std::uint64_t deadline = 0) const;

  /// Describes some member, whether or not the node that the job was given is still one. Waits through an outage.
  api::Result<api::NodeInfo> member_info() const;
  /// Returns the cluster's time, or this machine's if no node tells it. The first call asks a node, so it has to be
  /// made on the job's thread.
  std::uint64_t now_ms() const;
  /// Deadlines are milliseconds since 1970, and 0 is never.
  bool has_passed(std::uint64_t deadline) const { return deadline != 0 && deadline <= now_ms(); }
  /// Returns whether a value that was just read with this time left has the deadline, to within a second.
  bool same_deadline(std::chrono::milliseconds ttl, std::uint64_t deadline) const;
};

/// A selection of buckets; nothing selects all.
using Buckets = std::optional<std::vector<std::string>>;
bool selects(const Buckets& buckets, std::string_view bucket);

/// Returns whether the same request may succeed later.
bool is_transient(const api::Error& error);
/// Returns whether the node runs a release without the requested method.
bool lacks_method(const api::Error& error);
/// Returns a key for a message: quoted, escaped and shortened.
std::string quote_key(std::string_view key);
/// Returns "1 key" or "2 keys".
std::string count_keys(std::uint64_t count);
std::string count_items(std::uint64_t count);
/// Returns "2 keys", "3 items" or "2 keys and 3 items". `total` includes the items.
std::string count_keys_and_items(std::uint64_t total, std::uint64_t items);

/// Fetches the next page while the caller writes the previous one, and retries through an outage.
template <class Page>
class Prefetcher {
 public:
  Prefetcher(const Observer& observer, std::function<void(api::Callback<Page>)> fetch)
      : observer_(observer), fetch_(std::move(fetch)) {}
  ~Prefetcher() {
    if (page_.valid()) page_.wait();
  }

  void start() {
    std::promise<api::Result<Page>> promise;
    page_ = promise.get_future();
    fetch_([promise = std::move(promise)](api::Result<Page> page) mutable { promise.set_value(std::move(page)); });
  }

  Outcome<Page> wait(std::chrono::milliseconds timeout = outage_timeout) {
    for (const auto deadline = std::chrono::steady_clock::now() + timeout;; start()) {
      api::Result<Page> page = page_.get();
      if (observer_.cancelled()) return local_error("interrupted");
      if (page) return *std::move(page);
      // During an upgrade the next node may know the method.
      const bool retry = is_transient(page.error()) || page.error().code == api::ErrorCode::unsupported;
      if (!retry || std::chrono::steady_clock::now() >= deadline) return cluster_error(page.error());
      std::this_thread::sleep_for(std::chrono::milliseconds(250));
    }
  }

 private:
  const Observer& observer_;
  std::function<void(api::Callback<Page>)> fetch_;
  std::future<api::Result<Page>> page_;
};

}  // namespace starling::backup
