// Three sites of real shards exchange writes in random steps. Messages are lost, delayed and repeated, and tombstones
// are reaped with or without regard to the links. In the end each replica must hold exactly the writes that no client
// has replaced. LINK_MODEL_SEEDS sets the number of histories.
#include <doctest/doctest.h>

#include <cstdlib>
#include <deque>
#include <map>
#include <set>

#include "contract/linked_shards.hpp"

namespace starling::test {
namespace {

class SitesModel {
 public:
  explicit SitesModel(std::uint64_t seed) : random_(seed), waits_for_links_(seed % 3 == 0) {
    for (std::size_t i = 0; i < sites * replicas; ++i) stores_.emplace_back(storage::Durability::full, random_.next());
    for (std::size_t i = 0; i < stores_.size(); ++i) join_site(stores_[i], id_of(i / replicas));
    for (const char* name : {"a", "b", "c", "d"}) keys_.push_back(named(name));
    keys_.push_back(ring::Key::from_bytes(ring::join_names(ring::reserved_bucket, "c1")).value());
    const bool is_mesh = seed % 2 == 0;
    for (std::size_t site = 0; site < sites; ++site) {
      links_.push_back({site, (site + 1) % sites});
      if (is_mesh) links_.push_back({(site + 1) % sites, site});
    }
  }

  void step() {
    const std::size_t site = random_.below(sites);
    const std::uint64_t choice = random_.below(100);
    LinkedStore& one = any_of(site);
    LinkedStore& another = any_of(site);
    const ring::Key& key = keys_[random_.below(keys_.size())];
    if (choice < 14) return write(site, one, key);
    if (choice < 60) return advance(links_[random_.below(links_.size())]);
    if (choice < 72) return reap_at(site, one);
    if (choice < 82) return pull_within_site(one, another);
    if (choice < 88) return repair(site, one, another, key);
    if (choice < 90) return one.crash();
    if (delayed_.empty()) return;
    const auto& [to, command] = delayed_[random_.below(delayed_.size())];
    run(*to, command);
  }

  void settle() {
    is_reliable_ = true;
    for (int round = 0; round < 5; ++round) {
      for (Link& link : links_) {
        repair_site(link.source);
        repair_site(link.sink);
        link.pass.reset();
        do advance(link);
        while (link.pass);
      }
    }
  }

  void check() {
    for (std::size_t i = 0; i < stores_.size(); ++i) {
      CAPTURE(i);
      CHECK(survey(stores_[i]).seen == survey(stores_[0]).seen);
      for (const ring::Key& key : keys_) {
        CAPTURE(key.bytes);
        const std::set<causal::Dot>& expected = values_of(i / replicas, key);
        const std::vector<causal::Dot> found = causal::live_dots(state_of(stores_[i], key));
        CHECK_MESSAGE(std::ranges::includes(found, expected), "a write is lost");
        CHECK_MESSAGE(found.size() == expected.size(), "a replaced value lives");
      }
    }
  }

 private:
  static constexpr std::size_t sites = 3;
  static constexpr std::size_t replicas = 3;

  struct Link {
    std::size_t source{};
    std::size_t sink{};
    std::optional<LinkPass> pass{};
    LinkedStore* reader{};
    LinkedStore* puller{};
  };

  static ClusterId id_of(std::size_t site) { return ClusterId{site + 1}; }
  static causal::Object state_of(LinkedStore& store, const ring::Key& key) {
    return ask<storage::GetAnswer>(store, storage::Get{here, key}).object;
  }
  LinkedStore& any_of(std::size_t site) { return stores_[site * replicas + random_.below(replicas)]; }
  std::vector<LinkedStore*> all_of(std::size_t site) {
    std::vector<LinkedStore*> all;
    for (std::size_t i = 0; i < replicas; ++i) all.push_back(&stores_[site * replicas + i]);
    return all;
  }
  std::set<causal::Dot>& values_of(std::size_t site, const ring::Key& key) {
    return values_[{ring::holds_plain_values(key.kind) ? sites : site, key}];
  }

  storage::Answer run(LinkedStore& to, const storage::Command& command) { return to.run(command).value(); }

  /// Returns the answers of the replicas that get the command at once, among which is the sender.
  std::vector<storage::Answer> send(std::size_t site, const LinkedStore* sender, const storage::Command& command) {
    std::vector<storage::Answer> answers;
    for (LinkedStore* to : all_of(site)) {
      if (is_reliable_ || to == sender || random_.below(4) != 0)
        answers.push_back(run(*to, command));
      else
        delayed_.emplace_back(to, command);
    }
    return answers;
  }

  void write(std::size_t site, LinkedStore& store, const ring::Key& key) {
    storage::Put put{here, key, {}, {.tombstone = random_.below(3) == 0, .hlc = ++clock_}};
    const causal::Object read = random_.below(4) != 0 ? state_of(store, key) : causal::Object();
    put.context = read.context;
    const auto written = ask<storage::PutAnswer>(store, put);
    std::set<causal::Dot>& values = values_of(site, key);
    for (const causal::Sibling& shown : read.siblings) values.erase(shown.dot);
    if (!put.sibling.tombstone) values.insert(written.dot);
    send(site, &store, storage::Merge{here, key, written.object});
  }

  void advance(Link& link) {
    if (!link.pass) {
      link.reader = &any_of(link.source);
      link.puller = &any_of(link.sink);
      link.pass = {survey(*link.puller).seen, {id_of(link.sink)}, random_.below(3) == 0 ? 1U : 1000U};
      for (const Link& other : links_)
        if (other.sink == link.sink && !is_reliable_) link.pass->assumed_sites.push_back(id_of(other.source));
      return;
    }
    LinkPass& pass = *link.pass;
    if (!pass.is_read()) {
      send(link.sink, link.puller, storage::MergeLinked{id_of(link.source), {pass.read(*link.reader)}});
      if (pass.is_void) link.pass.reset();
    } else if (pass.held && !pass.offer.compared) {
      send(link.sink, link.puller, storage::MergeLinked{{}, {pass.compare(*link.puller)}});
    } else {
      offer(link);
      link.pass.reset();
    }
  }

  void offer(const Link& link) {
    const auto answers = send(link.sink, link.puller, storage::MergeLinked{{}, {link.pass->last_page()}});
    if (answers.size() < replicas) return;
    causal::Seen unclaimed = link.pass->offer.relayed;
    for (const storage::Answer& answer : answers)
      unclaimed = unclaimed.intersection(std::get<storage::MergeLinkedAnswer>(answer).partitions.at(0).lacking);
    send(link.sink, link.puller, storage::MergeLinked{{}, {{.partition = here, .unclaimed = unclaimed}}});
  }

  void reap_at(std::size_t site, LinkedStore& store) {
    storage::Reap command{.partition = here, .excludes = !waits_for_links_};
    for (LinkedStore* replica : all_of(site)) command.witnesses.push_back(survey(*replica).seen);
    for (const Link& link : links_)
      if (waits_for_links_ && link.source == site) command.consumers.push_back(survey(any_of(link.sink)).seen);
    build(store);
    run(store, command);
  }

  /// Acts like a read repair, with the defence of lost rows.
  void repair(std::size_t site, LinkedStore& to, LinkedStore& from, const ring::Key& key) {
    const auto merged = ask<storage::MergeAnswer>(to, storage::Merge{here, key, causal::encode(state_of(from, key))});
    CHECK_MESSAGE(!merged.row_lost, "a verified replica of site ", site, " defends a deleted value");
  }

  void repair_site(std::size_t site) {
    for (LinkedStore* to : all_of(site))
      for (LinkedStore* from : all_of(site)) pull_within_site(*to, *from);
    for (LinkedStore* to : all_of(site))
      for (LinkedStore* from : all_of(site))
        for (const ring::Key& key : keys_) repair(site, *to, *from, key);
  }

  Random random_;
  bool waits_for_links_;
  bool is_reliable_{};
  std::uint64_t clock_{};
  std::deque<LinkedStore> stores_;
  std::vector<ring::Key> keys_;
  std::vector<Link> links_;
  std::vector<std::pair<LinkedStore*, storage::Command>> delayed_;
  std::map<std::pair<std::size_t, ring::Key>, std::set<causal::Dot>> values_;
};

void run_history(std::uint64_t seed) {
  CAPTURE(seed);
  SitesModel model(seed);
  for (std::uint64_t steps = 50 + seed % 7 * 60; steps > 0; --steps) model.step();
  model.settle();
  model.check();
}

TEST_CASE("linked shards lose no write, and keep no value that was replaced") {
  Disk::hold_on<MemoryDisk>([] {
    const char* wanted = std::getenv("LINK_MODEL_SEEDS");
    const std::uint64_t seeds = wanted != nullptr ? std::stoull(wanted) : 100;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) run_history(seed);
  });
}

}  // namespace
}  // namespace starling::test
