#include "backup/redis_import.hpp"

#include <fmt/format.h>

#include <atomic>
#include <cinttypes>
#include <cstdio>
#include <map>
#include <mutex>
#include <set>
#include <span>
#include <sstream>

#include "backup/atomic_restore.hpp"
#include "client/atomic_type.hpp"
#include "format/redis_buckets.hpp"
#include "redis/encoding/dump.hpp"
#include "redis/encoding/words.hpp"
#include "starling/buckets.hpp"
#include "starling/bulk.hpp"

namespace starling::backup {
namespace {

/// Returns whether a string has the 16-byte header of a HyperLogLog, dense or sparse.
bool is_hyperloglog(BytesView value) {
  return value.size() > 16 && value.starts_with("HYLL") && (value[4] == 0 || value[4] == 1);
}

/// Returns the value of a field in the reply to INFO, or an empty text.
std::string_view info_field(const RedisReply& info, std::string_view name) {
  const std::string label = fmt::format("\n{}:", name);
  const std::size_t at = info.text.find(label);
  const std::string_view rest = at == std::string::npos ? "" : std::string_view(info.text).substr(at + label.size());
  return rest.substr(0, rest.find_first_of("\r\n"));
}

/// Lists each database with SCAN, reads the keys in pipelines, and feeds them to the bulk writer.
///
/// Redis holds a pipeline's replies in memory, which counts against `maxmemory` and can make it evict keys. So the size
/// of each key is asked first, and a pipeline is bounded in bytes.
class RedisImport {
 public:
  RedisImport(const Environment& environment, const RedisImportOptions& options)
      : environment_(environment),
        observer_(environment.observer),
        options_(options),
        source_(options.source, observer_, std::max(environment.timeout, outage_timeout)) {}

  Outcome<RedisImportCounts> run() {
    Outcome<> copied = find_databases();
    for (const std::int64_t database : databases_)
      if (copied && !stopped()) copied = copy_database(database);
    writer_.finish();
    report_failures();
    if (hyperloglogs_ > 0)
      observer_.note(fmt::format("HyperLogLogs are only strings here, without PFADD and PFCOUNT: found {}, first {}",
                                 hyperloglogs_, first_hyperloglog_));
    if (observer_.cancelled()) copied = local_error("interrupted");
    if (!copied && keys_ == 0) return std::unexpected(copied.error());
    if (!copied) observer_.skipped(copied.error());
    if (!copied || stopped()) observer_.note("the copy is incomplete: the same command adds the remaining keys");
    return counts_;
  }

 private:
  using Kind = RedisReply::Kind;

  /// A deadline is computed from the time left, so that the source's clock does not matter. Two runs differ slightly.
  static constexpr std::uint64_t deadline_tolerance_ms = 1000;
  static constexpr std::string_view page_keys = "200";
  static constexpr std::int64_t ttl_of_absent_key = -2;
  static constexpr std::int64_t pipeline_bytes_min = 16 * 1024;
  static constexpr std::int64_t pipeline_bytes_max = 256 * 1024;
  static constexpr std::int64_t value_bytes_max = 1 << 20;  ///< of an atomic key

  bool stopped() const { return cluster_failed_ || observer_.cancelled(); }

  /// Returns the connection's failure, or else that of a command.
  Outcome<> refusal(std::string_view command, const RedisReply& reply, std::string_view remedy = {}) const {
    if (!source_.status()) return source_.status();
    return local_error(fmt::format("the source refuses {} ({}){}", command, reply.text, remedy));
  }

  Outcome<> find_databases() {
    const std::optional<std::int64_t> chosen = options_.source.url.database;
    const RedisReply info = source_.call({"INFO"});
    if (!source_.status() || (info.refused() && !chosen))
      return refusal("INFO", info, ", which lists its databases: end the URL with one, like /0");
    if (info.refused()) observer_.note("the source refuses INFO: if it is part of a Redis Cluster, copy every primary");
    if (info.text.contains("cluster_enabled:1") && !options_.cluster_node)
      return usage_error(
          "the source is a node of a Redis Cluster and has only some of its keys, so nothing was copied: run this "
          "command with --cluster-node for each primary");
    if (!info.refused()) evicted_before_ = info_field(info, "evicted_keys");
    if (auto sound = check_source(info); !sound) return sound;
    std::istringstream lines(info.text);
    for (std::string line; std::getline(lines, line);) {
      std::int64_t database{}, size{};
      if (std::sscanf(line.c_str(), "db%18" SCNd64 ":keys=%18" SCNd64, &database, &size) != 2) continue;
      if (database != chosen.value_or(database)) continue;
      databases_.insert(database);
      total_ += static_cast<double>(size);
    }
    if (databases_.empty()) databases_.insert(chosen.value_or(0));
    return {};
  }

  /// Fails if the source's INFO shows that keys are missing from it.
  Outcome<> check_source(const RedisReply& info) {
    if (info.refused()) return source_.status();
    const auto number = [&](std::string_view name) { return redis::to_integer(info_field(info, name)).value_or(0); };
    const bool may_evict = number("maxmemory") > 0 && info_field(info, "maxmemory_policy") != "noeviction";
    // A reply takes somewhat more memory than its value.
    if (may_evict && !options_.allow_evictions) free_bytes_ = (number("maxmemory") - number("used_memory")) / 4 * 3;
    if (info_field(info, "master_link_status") == "down" && !options_.allow_stale)
      return local_error(
          "the source is a replica that has lost its primary, so it lacks the latest writes: repair its replication, "
          "name the primary, or pass --allow-stale");
    if (const auto evicted = info_field(info, "evicted_keys"); evicted != evicted_before_ && !options_.allow_evictions)
      return local_error(fmt::format(
          "the source has evicted keys during the copy (evicted_keys went from {} to {}), and they may be in "
          "neither store: raise its maxmemory, or pass --allow-evictions if it is a cache",
          evicted_before_.value_or(""), evicted));
    return {};
  }

  Outcome<> copy_database(std::int64_t database) {
    if (database != 0)  // the first in order; a cluster node or proxy may lack SELECT
      if (const auto selected = source_.call({"SELECT", std::to_string(database)}); selected.refused())
        return refusal("SELECT", selected);
    if (!options_.bucket && database >= format::redis_databases) {
      const auto fault = local_error(fmt::format(
          "database {0} is not copied, because the last here is {1}: end the URL with /{0}, and pass --bucket redisN",
          database, format::redis_databases - 1));
      observer_.skipped(fault.error());
      return {};
    }
    database_ = database;
    bucket_ = options_.bucket.value_or(format::redis_bucket(static_cast<int>(database)));
    const auto audited = api::Buckets(environment_.client).audit("import", bucket_);
    if (!audited && !lacks_method(audited.error())) return cluster_error(audited.error());
    std::string cursor = "0";
    do {
      const RedisReply page = source_.call({"SCAN", cursor, "MATCH", options_.pattern, "COUNT", page_keys});
      if (page.items.size() != 2) return refusal("SCAN", page);
      if (auto copied = copy_page(page.items[1].items); !copied) return copied;
      if (auto sound = evicted_before_ ? check_source(source_.call({"INFO"})) : Outcome<>(); !sound) return sound;
      cursor = page.items[0].text;
      report_failures();
      std::optional<double> share;
      if (options_.pattern == "*" && total_ > 0) share = std::min(1.0, static_cast<double>(keys_) / total_);
      observer_.progress(share, keys_, bytes_, 0);
    } while (cursor != "0" && !stopped());
    return {};
  }

  Outcome<> copy_page(const std::vector<RedisReply>& keys) {
    std::vector<std::string> batch;
    std::int64_t batch_bytes = 0;
    const std::vector<KeySize> sizes = measure(keys);
    for (std::size_t i = 0; i < keys.size() && !stopped(); ++i) {
      const std::string& key = keys[i].text;
      if (is_too_large(key, sizes[i])) {
        ++keys_;
        reject(name_of(key), local_error(redis::dump_too_large));
        continue;
      }
      const std::int64_t bytes = sizes[i].bytes.value_or(pipeline_bytes_max);
      if (sizes[i].bytes > std::max(free_bytes_, pipeline_bytes_min)) {
        ++keys_;
        reject(name_of(key),
               local_error("fetching it would make the source evict keys: raise its maxmemory by 2 MiB, or "
                           "pass --allow-evictions"));
        continue;
      }
      if (batch_bytes + bytes > std::clamp(free_bytes_, pipeline_bytes_min, pipeline_bytes_max)) {
        if (auto copied = copy_keys(std::exchange(batch, {})); !copied) return copied;
        batch_bytes = 0;
      }
      batch.push_back(key);
      batch_bytes += bytes;
    }
    return source_.status() ? copy_keys(batch) : source_.status();
  }

  struct KeySize {
    std::optional<std::int64_t> bytes;  ///< a string's length, or else the key's memory, if the source tells that
    bool is_string{};
  };

  std::vector<KeySize> measure(const std::vector<RedisReply>& keys) {
    std::vector<KeySize> sizes;
    for (const RedisReply& key : keys) source_.queue({"STRLEN", key.text});
    for (std::size_t i = 0; i < keys.size(); ++i) {
      const RedisReply length = source_.next();
      sizes.push_back(length.kind == Kind::number ? KeySize{length.number, true} : KeySize{});
    }
    if (!tells_memory_) return sizes;
    for (std::size_t i = 0; i < keys.size(); ++i)
      if (!sizes[i].is_string) source_.queue({"MEMORY", "USAGE", keys[i].text, "SAMPLES", "0"});
    for (KeySize& size : sizes) {
      if (size.is_string) continue;
      const RedisReply memory = source_.next();
      tells_memory_ &= !is_forbidden(memory);
      if (memory.kind == Kind::number) size.bytes = memory.number;
    }
    return sizes;
  }

  /// Returns whether a value certainly exceeds the limit of a key. Redis needs more memory for a collection than we do.
  bool is_too_large(const std::string& key, KeySize size) {
    constexpr std::int64_t element_overhead_max = 256;
    static const std::map<std::string, std::string_view> counting{
        {"hash", "HLEN"}, {"list", "LLEN"}, {"set", "SCARD"}, {"zset", "ZCARD"}};
    if (size.is_string || size.bytes.value_or(0) <= 2 * value_bytes_max)
      return size.bytes > value_bytes_max && size.is_string;
    const auto command = counting.find(source_.call({"TYPE", key}).text);
    const RedisReply count = command == counting.end() ? RedisReply() : source_.call({command->second, key});
    return count.kind == Kind::number &&
           (count.number > value_bytes_max || *size.bytes > 2 * value_bytes_max + count.number * element_overhead_max);
  }

  std::string name_of(const std::string& key) const {
    return fmt::format("key {} of database {}", quote_key(key), database_);
  }

  Outcome<> copy_keys(const std::vector<std::string>& keys) {
    for (const std::string& key : keys) {
      source_.queue({"DUMP", key});
      source_.queue({"PTTL", key});
    }
    // Redis runs the whole pipeline now, however slowly its replies are read.
    const std::uint64_t sent_ms = environment_.now_ms();
    for (const std::string& key : keys) {
      const RedisReply dump = source_.next(), ttl = source_.next();
      if (!source_.status() || stopped()) return source_.status();
      if (is_forbidden(dump))
        return refusal("DUMP", dump, ": allow it for this user, or copy from a replica that does");
      if (is_forbidden(ttl)) return refusal("PTTL", ttl);
      copy_key(key, dump, ttl, sent_ms);
    }
    return {};
  }

  /// Returns whether the error is about the command, and not just this key.
  static bool is_forbidden(const RedisReply& reply) {
    return reply.refused() && (reply.text.starts_with("ERR") || reply.text.starts_with("UNSUPPORTED") ||
                               reply.text.contains("permissions to run"));
  }

  void copy_key(const std::string& key, const RedisReply& dump, const RedisReply& ttl, std::uint64_t sent_ms) {
    ++keys_;
    bytes_ += key.size() + dump.text.size();
    const std::string name = name_of(key);
    if (dump.refused() || ttl.refused()) return reject(name, local_error((dump.refused() ? dump : ttl).text));
    if (dump.kind == Kind::null || ttl.number == ttl_of_absent_key) return record(name, Fate::expired);
    if (dump.kind == Kind::oversized) return reject(name, local_error(redis::dump_too_large));
    auto value = redis::decode_dump(dump.text);
    if (!value) return reject(name, local_error(value.error().message));
    if (value->type == ValueType::string && is_hyperloglog(value->bytes) && hyperloglogs_++ == 0)
      first_hyperloglog_ = name;
    api::AtomicItem item{{.value = std::move(value->bytes), .version = 1, .type = client::public_type(value->type)},
                         key,
                         bucket_,
                         ttl.number < 0 ? 0 : sent_ms + static_cast<std::uint64_t>(ttl.number)};
    const RestoreRule rule{.mode = options_.replace ? RestoreMode::replace : RestoreMode::missing,
                           .deadline_tolerance_ms = deadline_tolerance_ms};
    writer_.run(key, key.size() + item.value.size(), [&](const auto& done) {
      restore_atomic(environment_, rule, std::move(item), [this, name, done](const api::Result<Fate>& fate) {
        record(name, fate);
        done({});
      });
    });
  }

  void record(const std::string& name, const api::Result<Fate>& fate) {
    if (!fate) {
      const api::Error& error = fate.error();
      if (error.code == api::ErrorCode::invalid) return reject(name, local_error(error.message));
      // Any other error would hit every key. The client has already waited through an outage.
      if (!cluster_failed_.exchange(true)) reject(name, cluster_error(error));
      return;
    }
    const std::lock_guard lock(mutex_);
    if (*fate == Fate::kept && counts_.skipped == 0) counts_.first_skipped = name;
    ++(*fate == Fate::kept        ? counts_.skipped
       : *fate == Fate::unchanged ? counts_.unchanged
       : *fate == Fate::expired   ? counts_.expired
                                  : counts_.written);
  }

  void reject(const std::string& name, const std::unexpected<Failure>& failure) {
    const std::lock_guard lock(mutex_);
    failures_.emplace_back(failure.error()).error.message.insert(0, name + ": ");
    ++counts_.failed;
  }

  void report_failures() {
    const std::lock_guard lock(mutex_);
    for (const Failure& failure : failures_) observer_.skipped(failure);
    failures_.clear();
  }

  const Environment& environment_;
  Observer& observer_;
  const RedisImportOptions& options_;
  RedisConnection source_;
  std::set<std::int64_t> databases_;           ///< to copy
  double total_{};                             ///< their keys
  std::optional<std::string> evicted_before_;  ///< the source's count; unset if it refuses INFO
  std::int64_t free_bytes_ = INT64_MAX;        ///< that replies may take before the source evicts keys
  bool tells_memory_ = true;
  std::int64_t database_{};
  std::string bucket_;
  std::uint64_t keys_{}, bytes_{};  ///< read so far
  std::uint64_t hyperloglogs_{};
  std::string first_hyperloglog_;
  std::atomic<bool> cluster_failed_{};

  std::mutex mutex_;  ///< guards the next two
  std::vector<Failure> failures_;
  RedisImportCounts counts_;

  api::Client::BulkWriter writer_{environment_.client};
};

}  // namespace

Outcome<RedisImportCounts> import_redis(const Environment& environment, const RedisImportOptions& options) {
  return RedisImport(environment, options).run();
}

}  // namespace starling::backup
