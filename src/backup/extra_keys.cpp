#include "backup/extra_keys.hpp"

#include <fmt/format.h>

#include <set>

#include "backup/collections.hpp"
#include "backup/saved_atomic.hpp"
#include "format/key.hpp"

namespace starling::backup {
namespace {

/// Visits the items of a listing, each with its bucket, until `visit` returns false.
template <class Page>
Outcome<> list_keys(const Observer& observer, api::ScanOptions options, const auto& scan, const auto& visit) {
  Prefetcher<Page> pages(observer, [&](api::Callback<Page> then) { scan(options, std::move(then)); });
  do {
    pages.start();
    auto page = pages.wait();
    if (!page) return std::unexpected(page.error());
    for (auto& item : page->items) {
      if (!options.all_buckets) item.bucket = options.bucket;
      if (!visit(item)) return {};
    }
    options.cursor = page->cursor;
  } while (!options.cursor.empty());
  return {};
}

}  // namespace

std::unexpected<Failure> exact_refusal(const ChainLink& backup, std::string_view fault) {
  return local_error(fmt::format(
      "the backup in {} {}, so --exact changed nothing: --replace restores the keys that it has, and removes none",
      backup.directory.string(), fault));
}

Outcome<NameSet> saved_names(const Chain& chain, const RestoreOptions& options, Observer& observer) {
  if (!chain.front().metadata.finished()) return exact_refusal(chain.front(), "is unfinished");
  if (chain.front().metadata.may_lack_writes()) return exact_refusal(chain.front(), "may lack acknowledged writes");
  NameSet names;
  const auto add = [&](BytesView key) {
    names.add(key);
    return !observer.cancelled();
  };
  BackupReader reader(chain, observer, options,
                      {[&](const SavedKey& saved) { return add(saved.key); },
                       [&](const api::AtomicItem& item) { return add(register_name(item)); }});
  reader.read_all([&] { return !observer.cancelled(); });
  if (observer.cancelled()) return local_error("interrupted");
  if (reader.damaged() || !reader.matches_metadata()) return exact_refusal(chain.front(), "is damaged");
  return names;
}

Outcome<> visit_extra_keys(const Environment& environment, NameSet& names, const RestoreOptions& options,
                           const BackupReader::Visitor& visitor) {
  Outcome<bool> saved;
  const auto unless_saved = [&](BytesView key, const auto& visit) {
    if (saved) saved = names.contains(key);
    return saved && (*saved || visit());
  };
  const auto scan_values = [&](api::ScanOptions scan, api::Callback<api::ScanPage> then) {
    scan.r = environment.read_options().r;
    scan_plain(environment.client, scan, std::move(then));
  };
  const auto visit_plain = [&](const api::ScanItem& item) {
    if (!options.contains(item.bucket, item.key, item.collection)) return true;
    if (item.version != 0) {
      const api::AtomicItem absent{{}, item.key, item.bucket, 0, {}, item.collection};
      return unless_saved(register_name(absent), [&] { return visitor.atomic(absent); });
    }
    const Bytes key = stored_name({item.bucket, item.key, item.collection});
    return unless_saved(key, [&] { return visitor.plain({key, {}, {}}); });
  };
  const auto visit_atomic = [&](const api::AtomicItem& item) {
    if (!options.contains(item.bucket, item.key)) return true;
    return unless_saved(register_name(item), [&] { return visitor.atomic({{}, item.key, item.bucket}); });
  };
  const auto buckets = options.buckets.value_or(std::vector<std::string>(1));
  for (const std::string& bucket : std::set(buckets.begin(), buckets.end())) {
    const api::ScanOptions scan{.bucket = bucket,
                                .prefix = options.prefix,
                                .keys_only = true,
                                .timeout = environment.timeout,
                                .r = environment.r,
                                .all_buckets = !options.buckets};
    api::ScanOptions items = scan;
    items.items = true;
    items.versions = true;
    items.prefix.clear();
    auto listed = list_keys<api::ScanPage>(environment.observer, items, scan_values, visit_plain);
    if (listed && options.collection.empty())
      listed = list_keys<api::ScanPage>(environment.observer, scan, scan_values, visit_plain);
    if (listed && options.collection.empty())
      listed = list_keys<api::AtomicPage>(environment.observer, scan,
                                          std::bind_front(scan_atomic, std::ref(environment.client)), visit_atomic);
    if (!listed) return listed;
    if (!saved) return std::unexpected(saved.error());
  }
  return {};
}

}  // namespace starling::backup
