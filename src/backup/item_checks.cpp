#include "backup/item_checks.hpp"

#include <fmt/format.h>

#include "backup/backup_reader.hpp"
#include "backup/collections.hpp"
#include "backup/saved_atomic.hpp"
#include "format/item.hpp"

namespace starling::backup {

Outcome<std::optional<std::string>> why_no_items(const Environment& environment, const Chain& chain) {
  // An archive tells only at its end whether it has items.
  if (!chain.front().metadata.input && std::ranges::none_of(chain, &Metadata::collections, &ChainLink::metadata))
    return std::nullopt;
  return why_no_collections(environment, "");
}

Outcome<> declare_atomic_items(const Environment& environment, const Metadata& metadata, const RestoreOptions& options,
                               DefaultsByBucket& present) {
  for (const auto& [name, saved] : metadata.buckets) {
    if (saved.atomic_items != true || has_atomic_items(present, name) || !selects(options.buckets, name) ||
        options.keep_defaults)
      continue;
    if (!options.dry_run)
      if (const auto set = api::Buckets(environment.client).set(name, {.atomic_items = true}); !set) {
        if (set.error().code == api::ErrorCode::unavailable) return cluster_error(set.error());
        environment.observer.note(
            fmt::format("bucket {} cannot get atomic items: {}", quote_key(name), set.error().message));
        continue;
      }
    present[name].atomic_items = true;
  }
  return {};
}

Outcome<> ItemCheck::check(BytesView name, std::string_view effect) const {
  const auto item = ring::split_item(name);
  if (!item) return {};
  if (no_items)
    return usage_error(fmt::format("the cluster cannot hold collection {} of bucket {}, so {}: {}",
                                   quote_key(item->collection), quote_key(item->bucket), effect, *no_items));
  const bool was_atomic = has_atomic_items(saved, item->bucket);
  const bool is_atomic = has_atomic_items(present, item->bucket);
  if (was_atomic == is_atomic || (is_atomic && ring::is_register(ring::classify(name)))) return {};
  return usage_error(
      fmt::format("the saved items of bucket {0} are {1}, unlike the cluster's, so {2}: "
                  "delete its items if it has any, and run 'kvcli bucket set BUCKET --items {1}'",
                  quote_key(item->bucket), was_atomic ? "atomic" : "plain", effect));
}

Outcome<> ItemCheck::check_all(const Environment& environment, const Chain& chain, Selection selection) const {
  if (!no_items) {
    std::vector<std::string> differing;
    for (const DefaultsByBucket* buckets : {&saved, &present})
      for (const auto& [name, defaults] : *buckets)
        if (selects(selection.buckets, name) && has_atomic_items(saved, name) != has_atomic_items(present, name))
          differing.push_back(name);
    if (differing.empty()) return {};
    selection.buckets = std::move(differing);
  }
  Outcome<> checked;
  const auto accepts = [&](BytesView name) {
    if (checked) checked = check(name, "nothing was restored");
    return checked.has_value();
  };
  const auto plain = [&](const SavedKey& key) { return !key.state.live() || accepts(key.key); };
  const auto atomic = [&](const api::AtomicItem& key) { return accepts(register_name(key)); };
  BackupReader(chain, environment.observer, selection, {plain, atomic}).read_all([&] {
    return checked && !environment.observer.cancelled();
  });
  return checked;
}

}  // namespace starling::backup
