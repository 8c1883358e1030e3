#include "kvcli/data/other_kind.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>

#include "kvcli/output/output.hpp"
#include "kvcli/session/pages.hpp"
#include "starling/atomic.hpp"
#include "starling/buckets.hpp"
#include "starling/collection.hpp"

namespace starling::cli {
namespace {

/// The command has succeeded, and must not wait long for replicas that it did not need.
std::chrono::milliseconds lookup_timeout(const Session& session) {
  return std::min<std::chrono::milliseconds>(session.settings.timeout, std::chrono::seconds(1));
}

void mention(std::string_view note) {
  std::fflush(stdout);
  say(note);
}

/// Returns whether a Client or AtomicKeys has a key with the prefix.
bool has_key_with_prefix(const Session& session, auto&& keys, const std::string& prefix) {
  api::ScanOptions options{.bucket = session.settings.bucket, .prefix = prefix, .keys_only = true};
  options.limit = 1;
  options.timeout = lookup_timeout(session);
  for (const auto& page : Pages(options, [&](const auto& next) { return keys.scan(next); })) {
    if (!page || !page->items.empty()) return page.has_value();
  }
  return false;
}

std::string atomic_key_note(std::string_view command) {
  return fmt::format("an atomic key has that name, and this command does not apply to it: use 'kvcli atomic {}'",
                     command);
}

}  // namespace

bool mention_atomic_key(const Session& session, api::Client& client, const std::string& key, std::string_view command) {
  const api::AtomicOptions options{.bucket = session.settings.bucket, .timeout = lookup_timeout(session)};
  const auto state = api::AtomicKeys(client).get(key, options);
  if (!state || !state->found()) return false;
  mention(atomic_key_note(command));
  return true;
}

std::set<std::string> mention_atomic_keys(const Session& session, api::Client& client,
                                          const std::vector<std::string>& keys, std::string_view command) {
  if (keys.empty() || !has_key_with_prefix(session, api::AtomicKeys(client), {})) return {};
  std::set<std::string> found;
  constexpr std::size_t lookups_at_once = 256;
  api::AtomicKeys atomic(client);
  const api::AtomicOptions options{.bucket = session.settings.bucket, .timeout = lookup_timeout(session)};
  for (std::size_t first = 0; first < keys.size(); first += lookups_at_once) {
    std::vector<api::Client::Later<api::AtomicValue>> lookups;
    for (std::size_t i = first; i < std::min(keys.size(), first + lookups_at_once); ++i)
      lookups.push_back(atomic.get(keys[i], options, api::Client::later));
    for (std::size_t i = 0; i < lookups.size(); ++i) {
      const auto state = lookups[i].get();
      if (!state) return found;
      if (!state->found()) continue;
      mention(fmt::format("{}: {}", escape_for(stderr, keys[first + i]), atomic_key_note(command)));
      found.insert(keys[first + i]);
    }
  }
  return found;
}

bool mention_plain_key(const Session& session, api::Client& client, const std::string& key, std::string_view command) {
  const auto exists = client.exists(key, {.bucket = session.settings.bucket, .timeout = lookup_timeout(session)});
  if (!exists || !*exists) return false;
  mention(fmt::format("a plain key has that name, and this command does not apply to it: use 'kvcli {}'", command));
  return true;
}

void mention_items(const Session& session, api::Client& client, const std::string& name, std::string_view command) {
  const auto page = client.collection(name).query({.bucket = session.settings.bucket,
                                                   .limit = 1,
                                                   .keys_only = true,
                                                   .r = api::Level::one(),
                                                   .timeout = lookup_timeout(session)});
  if (page && !page->items.empty())
    mention(
        fmt::format("a collection has that name, and this command does not apply to it: use 'kvcli item {}'", command));
}

void mention_unlisted_atomic_keys(const Session& session, api::Client& client, const std::string& prefix) {
  if (has_key_with_prefix(session, api::AtomicKeys(client), prefix))
    mention("there are also atomic keys: 'kvcli atomic list' shows them");
}

void mention_unlisted_plain_keys(const Session& session, api::Client& client, const std::string& prefix) {
  if (has_key_with_prefix(session, client, prefix)) mention("there are also plain keys: 'kvcli list' shows them");
}

void mention_collections(const Session& session, api::Client& client, const std::string& bucket) {
  // The approximate counters suffice for a note. A scan would ask every partition.
  const auto sizes = api::Buckets(client).sizes(lookup_timeout(session));
  const auto has_items = [&](const api::BucketInfo& info) { return info.name == bucket && info.items > 0; };
  if (sizes && std::ranges::any_of(sizes->buckets, has_items))
    mention("the bucket also has collections, which this command leaves out: 'kvcli item collections' shows them");
}

}  // namespace starling::cli
