#include "backup/collections.hpp"

#include <utility>

#include "starling/collection.hpp"

namespace starling::backup {

void scan_plain(api::Client& client, const api::ScanOptions& options, api::Callback<api::ScanPage> then) {
  if (!options.items || !options.cursor.empty()) return client.scan(options, std::move(then));
  client.scan(options, [then = std::move(then)](api::Result<api::ScanPage> page) mutable {
    if (!page && page.error().code == api::ErrorCode::unsupported) return then(api::ScanPage());
    then(std::move(page));
  });
}

Outcome<bool> has_items(const Environment& environment, const Buckets& buckets) {
  // A limit of 1 would cost a round trip for each tombstone.
  api::ScanOptions options{.keys_only = true,
                           .timeout = environment.timeout,
                           .r = environment.save_level(),
                           .all_buckets = !buckets,
                           .items = true};
  Prefetcher<api::ScanPage> pages(environment.observer, [&](api::Callback<api::ScanPage> then) {
    scan_plain(environment.client, options, std::move(then));
  });
  for (const std::string& bucket : buckets.value_or(std::vector<std::string>(1))) {
    options.bucket = bucket;
    do {
      pages.start();
      const auto page = pages.wait();
      if (!page) return std::unexpected(page.error());
      if (!page->items.empty()) return true;
      options.cursor = page->cursor;
    } while (!options.cursor.empty());
  }
  return false;
}

Outcome<std::optional<std::string>> why_no_collections(const Environment& environment, const std::string& bucket) {
  const auto read = environment.client.collection("?").look(
      "?", {.bucket = bucket, .r = api::Level::one(), .timeout = environment.read_options().timeout});
  if (read) return std::nullopt;
  if (lacks_method(read.error()))
    return "a node runs a release without collections: upgrade all nodes, then run 'kvcli cluster upgrade finish'";
  if (read.error().code == api::ErrorCode::unsupported) return read.error().message;
  return cluster_error(read.error());
}

}  // namespace starling::backup
