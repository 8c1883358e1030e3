#include "backup/environment.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>

#include "client/retry.hpp"
#include "starling/backup.hpp"

namespace starling::backup {

std::unexpected<Failure> usage_error(std::string message) {
  return std::unexpected(Failure{Failure::Kind::usage, {.message = std::move(message)}});
}

std::unexpected<Failure> local_error(std::string message) {
  return std::unexpected(Failure{Failure::Kind::local, {.message = std::move(message)}});
}

std::unexpected<Failure> cluster_error(api::Error error) {
  return std::unexpected(Failure{Failure::Kind::cluster, std::move(error)});
}

std::unexpected<Failure> file_error(std::string_view path, std::string_view verb) {
  return local_error(fmt::format("{} cannot be {}: {}", path, verb, std::strerror(errno)));
}

api::Level Environment::save_level() const {
  return r.kind == api::Level::Kind::standard ? quorums.level(quorums.complete()) : r;
}

void Environment::note_save_level() const {
  const std::uint32_t read = quorums.count(save_level());
  if (read < quorums.complete())
    observer.note(fmt::format("acknowledged writes may be missing: -r reads {} of the {} replicas needed to find all",
                              read, quorums.complete()));
  else if (r.kind == api::Level::Kind::standard && read > quorums.majority())
    observer.note(fmt::format(
        "reading {} replicas of each key, because of the default quorums; with a node down, '-r quorum' saves what the "
        "others have",
        read));
}

api::ReadOptions Environment::read_options(std::string bucket) const {
  const bool given = r.kind != api::Level::Kind::standard;
  return {.bucket = std::move(bucket),
          .r = given ? r : quorums.level(quorums.before_write()),
          .timeout = std::max(timeout, outage_timeout),
          .fallback_r = given ? api::Level() : api::Level::number(quorums.fallback(w))};
}

api::WriteOptions Environment::write_options(std::string bucket, std::string context, std::uint64_t deadline) const {
  return {.bucket = std::move(bucket),
          .context = std::move(context),
          .w = w,
          .timeout = std::max(timeout, outage_timeout),
          .ttl = std::chrono::milliseconds::zero(),
          .replace = false,
          .expires_ms = deadline};
}

api::Result<api::NodeInfo> Environment::member_info() const {
  return api::Backup(client, 0).member_info(outage_timeout);
}

std::uint64_t Environment::now_ms() const {
  using namespace std::chrono;
  const auto ms_of = [](auto time) { return duration_cast<milliseconds>(time.time_since_epoch()); };
  if (!clock_offset) {
    const std::uint64_t told = member_info().value_or(api::NodeInfo()).time_ms;
    clock_offset = (told != 0 ? milliseconds(told) : ms_of(system_clock::now())) - ms_of(steady_clock::now());
  }
  return static_cast<std::uint64_t>((ms_of(steady_clock::now()) + *clock_offset).count());
}

bool Environment::same_deadline(std::chrono::milliseconds ttl, std::uint64_t deadline) const {
  if (ttl.count() == 0 || deadline == 0) return ttl.count() == 0 && deadline == 0;
  const std::uint64_t present = now_ms() + static_cast<std::uint64_t>(ttl.count());
  return std::max(present, deadline) - std::min(present, deadline) <= 1000;
}

bool selects(const Buckets& buckets, std::string_view bucket) {
  return !buckets || std::ranges::find(*buckets, bucket) != buckets->end();
}

bool is_transient(const api::Error& error) { return client::is_outage(error); }

bool lacks_method(const api::Error& error) {
  return error.code == api::ErrorCode::unsupported && error.message.contains("no method");
}

std::string quote_key(std::string_view key) {
  constexpr std::size_t shown_max = 200;
  return fmt::format("{:?}{}", key.substr(0, shown_max), key.size() > shown_max ? "..." : "");
}

std::string count_keys(std::uint64_t count) { return fmt::format("{} {}", count, count == 1 ? "key" : "keys"); }

std::string count_items(std::uint64_t count) { return fmt::format("{} {}", count, count == 1 ? "item" : "items"); }

std::string count_keys_and_items(std::uint64_t total, std::uint64_t items) {
  if (items == 0) return count_keys(total);
  return (total > items ? count_keys(total - items) + " and " : "") + count_items(items);
}

}  // namespace starling::backup
