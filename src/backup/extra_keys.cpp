#include "backup/extra_keys.hpp"

#include <fmt/format.h>

#include <set>

#include "backup/saved_atomic.hpp"
#include "base/hash.hpp"
#include "ring/key.hpp"

namespace starling::backup {
namespace {

/// Stands for a stored key in memory. Unlike tokens, these do not collide.
Mac name_hash(BytesView key) { return mac_of({}, key); }

/// Returns the sorted hashes of the selected keys in a backup that proves the absence of all others.
Outcome<std::vector<Mac>> saved_names(const Chain& chain, const RestoreOptions& options, Observer& observer) {
  const auto refuse = [&](std::string_view fault) {
    return local_error(fmt::format(
        "the backup in {} {}, so --exact changed nothing: --replace restores the keys that it has, and removes none",
        options.directory, fault));
  };
  if (!chain.front().metadata.finished()) return refuse("is unfinished");
  if (chain.front().metadata.may_lack_writes()) return refuse("may lack acknowledged writes");
  std::vector<Mac> names;
  const auto add = [&](BytesView key) {
    names.push_back(name_hash(key));
    return true;
  };
  BackupReader reader(
      chain, observer, options.buckets, options.prefix,
      {[&](const SavedKey& saved) { return add(saved.key); },
       [&](const api::AtomicItem& item) { return add(ring::join_atomic_names(item.bucket, item.key)); }});
  reader.read_all([&] { return !observer.cancelled(); });
  if (observer.cancelled()) return local_error("interrupted");
  if (reader.damaged() || !reader.matches_metadata()) return refuse("is damaged");
  std::ranges::sort(names);
  return names;
}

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
      if (item.key.starts_with(options.prefix) && !visit(item)) return {};
    }
    options.cursor = page->cursor;
  } while (!options.cursor.empty());
  return {};
}

}  // namespace

Outcome<> visit_extra_keys(const Environment& environment, const Chain& chain, const RestoreOptions& options,
                           const BackupReader::Visitor& visitor) {
  const auto names = saved_names(chain, options, environment.observer);
  if (!names) return std::unexpected(names.error());
  const auto is_saved = [&](BytesView key) { return std::ranges::binary_search(*names, name_hash(key)); };
  const auto scan_plain = [&](api::ScanOptions scan, api::Callback<api::ScanPage> then) {
    scan.r = environment.read_options().r;
    environment.client.scan(scan, std::move(then));
  };
  const auto visit_plain = [&](const api::ScanItem& item) {
    const Bytes key = ring::join_names(item.bucket, item.key);
    return is_saved(key) || visitor.plain({key, {}, {}});
  };
  const auto visit_atomic = [&](const api::AtomicItem& item) {
    return is_saved(ring::join_atomic_names(item.bucket, item.key)) || visitor.atomic({{}, item.key, item.bucket});
  };
  const auto buckets = options.buckets.value_or(std::vector<std::string>(1));
  for (const std::string& bucket : std::set(buckets.begin(), buckets.end())) {
    const api::ScanOptions scan{.bucket = bucket,
                                .prefix = options.prefix,
                                .keys_only = true,
                                .timeout = environment.timeout,
                                .r = environment.r,
                                .all_buckets = !options.buckets};
    auto listed = list_keys<api::ScanPage>(environment.observer, scan, scan_plain, visit_plain);
    if (listed)
      listed = list_keys<api::AtomicPage>(environment.observer, scan,
                                          std::bind_front(scan_atomic, std::ref(environment.client)), visit_atomic);
    if (!listed) return listed;
  }
  return {};
}

}  // namespace starling::backup
