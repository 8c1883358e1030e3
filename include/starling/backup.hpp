#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "starling/atomic.hpp"
#include "starling/bindings.hpp"
#include "starling/client.hpp"

/// Access to keys as replicas store them, with their causal history. `kvcli backup` and `kvcli restore` use it.
namespace starling::api {

struct StoredKey {
  std::string key;                  ///< bucket, a zero byte, and the key
  std::vector<std::string> states;  ///< the state in parts, for Backup::write() in this order
  std::uint32_t values{};           ///< number of values; 0: deleted

  using Bindings = BoundMembers<&StoredKey::key, &StoredKey::states, &StoredKey::values>;
};
struct StoredPage {
  std::vector<StoredKey> items;
  std::string cursor;                 ///< of the next page; empty after the partition's last page
  std::vector<std::uint64_t> sums{};  ///< for each item, a hash of the ids of its values; none before release 0.5.0
  bool compressed{};                  ///< states may hold compressed values, which nodes before release 0.5.0 refuse
  bool baselines{};                   ///< the cluster has finished its upgrade to release 0.7.0
  std::string clock{};                ///< the writes that the replicas had seen; empty before release 0.7.0

  using Bindings = BoundMembers<&StoredPage::items, &StoredPage::cursor, &StoredPage::sums, &StoredPage::compressed>;
};
struct StoredSummaries {
  std::vector<std::string> summaries;
  std::string clock{};   ///< as in StoredPage
  std::string common{};  ///< the writes that each replica had seen
  std::string issued{};  ///< the last write that each had issued

  using Bindings = BoundMembers<&StoredSummaries::summaries, &StoredSummaries::clock, &StoredSummaries::common,
                                &StoredSummaries::issued>;
};
struct StoredState {
  std::vector<std::string> states;
  std::string context;  ///< for Backup::put()

  using Bindings = BoundMembers<&StoredState::states, &StoredState::context>;
};

/// Thread-safe. The client must outlive it. Keys have the form of StoredKey::key.
class Backup {
 public:
  /// `partitions`: the size of RingInfo::assignment.
  Backup(Client& client, std::uint32_t partitions) : client_(client), partitions_(partitions) {}
  /// Returns a copy whose write(), put() and rewind() store values uncompressed, whatever the bucket's setting.
  Backup uncompressed() const;
  /// Returns a copy whose put_atomic() is the write with this number in a new session, which the key's receipts then
  /// show. Zero: no session.
  Backup numbered(std::uint64_t number) const;

  /// Reads a page of one partition, including deleted and internal keys. A complete backup also needs
  /// AtomicKeys::scan() and Buckets::list(). Without ReadOptions::r, a node of release 0.5.0 or later asks enough
  /// replicas to find every write that was acknowledged at a default level.
  void read(std::uint32_t partition, std::string_view cursor, const ReadOptions& options, Callback<StoredPage> then);
  /// Reads up to 1 MiB of the large value with this AnyValue::handle.
  void read_range(std::string_view handle, Range range, std::chrono::milliseconds timeout, Callback<std::string> then);
  /// Reads the state of one key.
  void get(std::string_view key, const ReadOptions& options, Callback<StoredState> then);

  /// Joins a state with the cluster's. Later writes and deletes stay. Idempotent.
  void write(std::string_view key, std::string_view state, const WriteOptions& options, Callback<Written> then);
  /// Writes a value in its stored form, replacing the values that WriteOptions::context covers.
  void put(std::string_view key, std::string_view value, const WriteOptions& options, Callback<Written> then);

  /// Writes an atomic key with the item's value, type and deadline, and at least its version. The item's receipts are
  /// added to the key's. Nodes before release 0.5.0 refuse receipts and collections. Of the options, `if_version`,
  /// `keep_ttl` and `timeout` apply.
  void put_atomic(const AtomicItem& item, const AtomicOptions& options, Callback<AtomicWritten> then);

  // Nodes before release 0.5.0 answer the next ones with `unsupported`.

  /// Returns an opaque summary of the partition from each replica read, by which an incremental backup finds changes.
  void summarize(std::uint32_t partition, const ReadOptions& options, Callback<std::vector<std::string>> then);
  /// Like summarize(), with the clock.
  void read_summaries(std::uint32_t partition, const ReadOptions& options, Callback<StoredSummaries> then);
  /// Like read(), for the keys in some encoded token ranges. Atomic keys have their states.
  void read_ranges(std::uint32_t partition, std::string_view ranges, std::string_view cursor,
                   const ReadOptions& options, Callback<StoredPage> then);
  /// Describes some member, for the cluster's time and version lead. Unlike Client::info(), it also works once the
  /// nodes of ClientOptions::nodes have gone.
  Result<NodeInfo> member_info(std::chrono::milliseconds timeout = {});
  /// Records a complete backup that began so long ago, for Status::backup_age.
  Result<void> finished(std::chrono::milliseconds age, std::chrono::milliseconds timeout = {});
  /// Gives all later atomic writes higher versions than a new key gets at this time, in ms since 1970. It needs release
  /// 0.6.0 and the role admin.
  Result<void> raise_versions(std::uint64_t time_ms, std::chrono::milliseconds timeout = {});
  /// Deletes the values that WriteOptions::context covers.
  void remove(std::string_view key, const WriteOptions& options, Callback<Written> then);
  /// Returns the state of the item's key, as a put does whose condition failed.
  void get_atomic(const AtomicItem& item, std::chrono::milliseconds timeout, Callback<AtomicWritten> then);
  /// Deletes the item's key.
  void remove_atomic(const AtomicItem& item, std::chrono::milliseconds timeout, Callback<AtomicWritten> then);
  /// Does the same with the options `if_version` and `timeout`.
  void remove_atomic_if(const AtomicItem& item, const AtomicOptions& options, Callback<AtomicWritten> then);
  /// Returns the state of the item's key. Nodes of release 0.6.0 or later add its receipts.
  void inspect_atomic(const AtomicItem& item, std::chrono::milliseconds timeout, Callback<AtomicItem> then);

  /// What a restore from another cluster has brought into a partition, in the encodings of `kvcli restore`.
  struct History {
    std::string clock;
    std::string required;
    bool is_final{};  ///< the cluster then refuses joins and links from that history

    using Bindings = BoundMembers<&History::clock, &History::required, &History::is_final>;
  };
  /// Makes the partition count every write within the clock as restored or replaced, so that it can free deleted keys.
  /// It needs release 0.7.0, and all replicas.
  void close(std::uint32_t partition, const History& history, std::chrono::milliseconds timeout, Callback<void> then);

  struct Rewind {
    std::uint32_t value{1};  ///< from 1 to StoredKey::values
    bool beside{};           ///< adds it as a sibling

    using Bindings = BoundMembers<&Rewind::value, &Rewind::beside>;
  };
  /// Replaces the key's values by one value of a single-part state, unless the key is still in that state.
  void rewind(std::string_view key, std::string_view state, const Rewind& which, const WriteOptions& options,
              Callback<Written> then);

 private:
  Client& client_;
  std::uint32_t partitions_;
  bool uncompressed_{};
  std::uint64_t number_{};
};

}  // namespace starling::api
