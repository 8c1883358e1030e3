#include "sites/pull/extensions.hpp"

#include <algorithm>
#include <utility>

#include "causal/abbreviation.hpp"
#include "causal/codec.hpp"
#include "causal/site_actor.hpp"
#include "causal/visibility.hpp"

namespace starling::sites {
namespace {

constexpr std::size_t listed_values_max = 256;
constexpr std::uint32_t page_bytes = 1024 * 1024;

}  // namespace

std::vector<wire::Extensions> ExtensionFinder::of_other_sites(PartitionId partition) const {
  const port::SiteProgress& progress = channel_->local().progress();
  std::vector<wire::Extensions> all;
  for (const ring::Consumer& consumer : sites().consumers) {
    const ClusterId site = consumer.cluster;
    if (!consumer.is_site() || site == channel_->source()) continue;
    if (const port::SiteProgress::Closing* closing = progress.closing(site, partition)) {
      all.push_back(
          {.site = site, .known_ms = UINT64_MAX, .written_ms = closing->time_ms, .dots = closing->dots.at(partition)});
      continue;
    }
    const wire::Confirmation* confirmed = progress.confirmation(consumer.name, partition);
    if (sites().find_link(site) != nullptr)
      all.push_back({site, progress.delivered_ms(site, partition)});
    else if (confirmed == nullptr || confirmed->extensions.empty())
      all.push_back({site, progress.contact_ms(consumer.name, partition)});
    if (confirmed == nullptr) continue;
    for (const wire::Extensions& far : confirmed->extensions)
      if (far.hops < wire::site_hops_max && far.site != runner_.ring().cluster() &&
          sites().find_link(far.site) == nullptr)
        ++all.emplace_back(far).hops;
  }
  return all;
}

bool ExtensionFinder::is_local(ActorId actor) const {
  return sites().links.size() == 1 ? causal::is_of_site(actor, runner_.ring().cluster())
                                   : !causal::is_of_site(actor, channel_->source());
}

causal::Seen ExtensionFinder::local_dots(const causal::Seen& dots) const {
  causal::Seen local;
  for (const auto& [actor, counters] : dots.actors())
    if (is_local(actor) && (sites().links.size() == 1 || !causal::may_be_reference(counters)))
      local.join(actor, counters);
  return local;
}

bool ExtensionFinder::has_passed(PartitionId partition, std::uint64_t deadline) const {
  const auto found = partitions_->find(partition);
  return found != partitions_->end() && deadline <= found->second->delivered.time_ms &&
         runner_.view().time.has_passed(deadline);
}

void ExtensionFinder::prepare() {
  std::erase_if(searches_, [this](const auto& entry) { return !is_reading_ && !partitions_->contains(entry.first); });
  const ClusterTime& time = runner_.view().time;
  for (const auto& [id, partition] : *partitions_) {
    Search& search = searches_[id];
    std::erase_if(search.deadlines, [&](const auto& entry) { return has_passed(id, entry.second); });
    const Snapshot present{time.earliest.unix_ms, of_other_sites(id)};
    if (search.reported.time_ms == 0) {
      search.reported.others = present.others;
      for (wire::Extensions& unknown : search.reported.others) unknown.known_ms = 0;
    }
    // The clocks may have been set back.
    if (!search.pass && (!search.pending || search.pending->time_ms > present.time_ms)) search.pending = present;
  }
}

void ExtensionFinder::advance(const std::vector<Surveyed>& surveyed) {
  for (const Surveyed& one : surveyed) {
    if (!searches_.contains(one.partition) || !partitions_->contains(one.partition)) continue;
    Search& search = searches_.at(one.partition);
    if (!search.pending || search.pass) continue;
    bool is_accounted_for = false;
    if (const ring::Consumer* source = way_back()) {
      const wire::Confirmation* confirmed = channel_->local().progress().confirmation(source->name, one.partition);
      is_accounted_for = confirmed != nullptr && confirmed->delivered_ms >= search.pending->time_ms;
    } else {
      const causal::Seen& own = partitions_->at(one.partition)->position.own();
      std::optional<causal::Seen>& dots = search.pending->dots;
      // Every majority has the touches that were done. Another dot may since have been lost with a disk.
      const causal::Seen present = local_dots(causal::resolve(one.by_any, own));
      dots = dots ? dots->intersection(present) : present;
      const bool reads_all = !search.deadlines.empty();
      is_accounted_for = search.searched.covers(*dots) && (!reads_all || search.searched.covers(own));
      if (!is_accounted_for && own.covers(*dots)) search.pass = {own, reads_all};
    }
    if (is_accounted_for) search.reported = *std::exchange(search.pending, std::nullopt);
  }
  read();
}

void ExtensionFinder::read() {
  if (is_reading_ || !channel_->is_open()) return;
  storage::ReadChanges command{.partitions = {}, .bytes_max = page_bytes};
  std::vector<PartitionId> asked;
  const ring::Ring& ring = runner_.ring();
  for (const auto& [id, search] : searches_) {
    if (!search.pass) continue;
    const causal::Seen& own = search.pass->own;
    command.partitions.push_back(
        {{id, ring.first_token(id), ring.last_token(id), search.pass->after},
         own.without((search.pass->reads_all ? own : local_dots(own)).without(search.searched))});
    asked.push_back(id);
  }
  if (asked.empty()) return;
  is_reading_ = true;
  runner_.store<storage::ReadChangesAnswer>(
      std::move(command), std::bind_front(&ExtensionFinder::on_read, shared_from_this(), std::move(asked)));
}

void ExtensionFinder::on_read(const std::vector<PartitionId>& asked, const Result<storage::ReadChangesAnswer>& answer) {
  is_reading_ = false;
  if (!answer) return;
  for (const PartitionId id : asked) {
    if (std::ranges::count(answer->postponed, id) > 0) continue;
    Search& search = searches_.at(id);
    if (const auto page = std::ranges::find(answer->pages, id, &storage::ChangedRows::partition);
        page != answer->pages.end()) {
      if (page->resync && search.pass->reads_all) {  // the delete of a listed value may be reaped
        search = {.reported = {.others = std::move(search.reported.others)}};
        continue;
      }
      for (const storage::UnseenRow& row : page->rows) note(row, search);
      search.pass->after = page->complete_to;
      if (page->error) search.pass.reset();
      if (page->error || !page->complete_to.bytes.empty()) continue;
    }
    search.searched = std::exchange(search.pass, std::nullopt)->own;
    search.reported = *std::exchange(search.pending, std::nullopt);
  }
  read();
}

void ExtensionFinder::note(const storage::UnseenRow& row, Search& search) const {
  const std::uint64_t of_key = wire::value_hash(row.key.bytes, {}) | UINT32_MAX;
  search.deadlines.erase(search.deadlines.lower_bound(of_key - UINT32_MAX), search.deadlines.upper_bound(of_key));
  const auto object = causal::decode_stored_object(row.object);
  if (!object) return;
  for (const causal::Sibling& value : object->siblings) {
    const auto extends = [&](const causal::Sibling& one) {
      return causal::touches(one, value.dot) && is_local(one.dot.actor);
    };
    if (std::ranges::none_of(object->siblings, extends)) continue;
    const std::uint64_t touched = causal::deadline_of(*object, value);
    const auto raise = [touched](std::uint64_t& deadline) {
      deadline = touched == 0 ? UINT64_MAX : std::max(deadline, touched);
    };
    // The source has a value of this site only if it has once pulled from here, or by way of others.
    const bool is_own = causal::is_of_site(value.dot.actor, runner_.ring().cluster());
    if (search.deadlines.size() < (is_own ? listed_values_max / 2 : listed_values_max)) {
      raise(search.deadlines[wire::value_hash(row.key.bytes, value.dot)]);
    } else if (is_own) {
      raise(search.own_deadline);
    } else {
      raise(search.written_deadline);
      search.written_ms = std::max(search.written_ms, value.hlc >> 16);
    }
  }
}

std::vector<wire::Extensions> ExtensionFinder::report(PartitionId partition) const {
  const ClusterId self = runner_.ring().cluster();
  if (!searches_.contains(partition)) return {{self}};
  const Search& search = searches_.at(partition);
  std::vector<wire::Extensions> all = search.reported.others;
  if (way_back() != nullptr) return all;
  // A snapshot without dots is from a time at which the source still pulled.
  all.push_back({.site = self,
                 .known_ms = search.reported.dots ? search.reported.time_ms : 0,
                 .written_ms = has_passed(partition, search.written_deadline) ? 0 : search.written_ms,
                 .own_values = search.own_deadline != 0 && !has_passed(partition, search.own_deadline)});
  wire::Extensions& own = all.back();
  for (const auto& [hash, deadline] : search.deadlines) own.values.push_back(hash);
  if (!own.values.empty() || own.written_ms != 0 || own.own_values) own.touches = local_dots(search.searched).maxima();
  return all;
}

}  // namespace starling::sites
