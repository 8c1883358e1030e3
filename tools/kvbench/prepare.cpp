#include "kvbench/prepare.hpp"

#include "common/load/keys.hpp"
#include "common/load/ranges.hpp"
#include "starling/atomic.hpp"

namespace starling::bench {

bool needs_contexts(Workload workload) {
  using enum Workload;
  return workload == put || workload == a || workload == b || workload == clear;
}

api::Result<std::uint64_t> learn_contexts(api::Client& client, const Plan& plan, Ledger& ledger) {
  api::ScanOptions options;
  options.bucket = plan.bucket;
  options.items = plan.collections > 0;
  options.timeout = std::chrono::seconds(60);
  api::Pager pager(client, options);
  std::uint64_t found = 0;
  while (!pager.done()) {
    api::Result<api::ScanPage> page = pager.next();
    if (!page) return std::unexpected(std::move(page).error());
    for (api::ScanItem& item : page->items) {
      std::uint64_t key = key_number(item.key);
      if (key >= plan.keys) continue;
      if (options.items && item.collection != collection_name(key % plan.collections)) continue;
      ledger.keep_context(key, item.context);
      ++found;
    }
  }
  return found;
}

api::Result<void> learn_versions(api::Client& client, const Plan& plan, Ledger& ledger) {
  api::ScanOptions options{.bucket = plan.bucket, .timeout = std::chrono::seconds(60)};
  do {
    const auto page = api::AtomicKeys(client).scan(options);
    if (!page) return page.error();
    for (const api::AtomicItem& item : page->items)
      if (const std::uint64_t key = key_number(item.key); key < plan.keys) ledger.atomic_version(key) = item.version;
    options.cursor = page->cursor;
  } while (!options.cursor.empty());
  return {};
}

}  // namespace starling::bench
