// Three sites of real shards exchange writes in random steps. Messages are lost, delayed and repeated, and tombstones
// are reaped with or without regard to the links. In the end each replica must hold exactly the writes that no client
// has replaced.
//
// Feed readers and watches check the rule of storage::ChangeTracker. Some stay with one replica, and must have its
// values after each pass. The others read any majority, and must have the site's values in the end.
//
// LINK_MODEL_SEEDS sets the number of histories, and LINK_MODEL_FIRST the first seed.
#include <doctest/doctest.h>

#include <array>
#include <cstdlib>
#include <deque>
#include <map>
#include <set>

#include "contract/change_reader.hpp"

namespace starling::test {
namespace {

enum class Faults : std::uint8_t {
  none,     ///< tombstones wait for the links and the readers
  reaping,  ///< they do not
  repairs,  ///< replicas also recover, and partitions move
  losses,   ///< replicas and whole sites also lose their data
};

struct Restarts {
  std::uint64_t restarts{};
  std::uint64_t passes{};
};

class SitesModel {
 public:
  SitesModel(std::uint64_t seed, Faults faults, bool has_tiny_caches) : random_(seed), faults_(faults) {
    storage::ShardOptions options = LinkedStore::small_options;
    if (has_tiny_caches) options.change_bytes = options.item_change_bytes = 600;
    for (std::size_t i = 0; i < sites * replicas; ++i)
      stores_.emplace_back(storage::Durability::full, random_.next(), options);
    for (std::size_t i = 0; i < stores_.size(); ++i) join_site(stores_[i], id_of(i / replicas));

    const Bytes items = ring::collection_prefix("", "c"), atomic_items = ring::with_item_kind(items, true);
    keys_ = {named("a"), named("b")};
    for (const Bytes& bytes : {items + "a", items + "b", atomic_items + "a", ring::join_atomic_names("", "a"),
                               ring::join_names(ring::reserved_bucket, "c1")})
      keys_.push_back(ring::Key::from_bytes(bytes).value());
    for (const auto& scope : std::to_array<ChangeReader::Scope>({{}, {{}, true}, {items}, {atomic_items}}))
      for (std::size_t site = 0; site < sites; ++site) {
        readers_.push_back({ChangeReader(scope), site});
        for (LinkedStore* replica : all_of(site)) readers_.push_back({ChangeReader(scope), site, replica});
      }

    const bool is_mesh = seed % 2 == 0;
    for (std::size_t site = 0; site < sites; ++site) {
      links_.push_back({site, (site + 1) % sites});
      if (is_mesh) links_.push_back({(site + 1) % sites, site});
    }
  }

  void step() {
    const std::size_t site = random_.below(sites);
    const std::uint64_t choice = random_.below(106);
    LinkedStore& one = any_of(site);
    LinkedStore& another = any_of(site);
    const ring::Key& key = keys_[random_.below(keys_.size())];
    read(readers_[random_.below(readers_.size())]);
    if (choice < 16) return write(site, one, key);
    if (choice < 60) return advance(links_[random_.below(links_.size())]);
    if (choice < 72) return reap_at(site, one);
    if (choice < 82) return pull_within_site(one, another);
    if (choice < 88) return repair(site, one, another, key);
    if (choice < 89) return one.crash();
    if (choice < 90) return fail_commit(one, key);
    if (choice < 92) return damage(site, one);
    if (choice < 96) return read_all(site);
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

  void check_readers() {
    for (std::size_t site = 0; site < sites; ++site) read_all(site);
    for (const Reader& one : readers_)
      CHECK_MESSAGE((one.reader.copy() == one.reader.contents_of(stores_[one.site * replicas])), "reader ",
                    &one - readers_.data(), " differs from its site");
  }

  void count_restarts(Restarts& total) const {
    for (const Reader& one : readers_) {
      total.restarts += one.reader.restarts();
      total.passes += one.reader.passes();
    }
  }

  void check_replicas() {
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

  struct Reader {
    ChangeReader reader;
    std::size_t site{};
    LinkedStore* replica{};  ///< null: any majority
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

  void read(Reader& one) {
    std::vector<LinkedStore*> all = one.replica != nullptr ? std::vector{one.replica} : all_of(one.site);
    std::swap(all.back(), all[random_.below(all.size())]);
    one.reader.read(std::span(all).first(all.size() / 2 + 1), all);
    if (one.replica != nullptr && one.reader.copy() != one.reader.contents_of(*one.replica))
      FAIL("reader ", &one - readers_.data(), " differs from its replica");
  }

  void read_all(std::size_t site) {
    for (Reader& one : readers_)
      if (one.site == site) read(one);
  }

  /// The next write gets the same dot.
  void fail_commit(LinkedStore& store, const ring::Key& key) {
    auto& engine = dynamic_cast<storage::MemoryEngine&>(store.disk().engine());
    engine.fail_commits(Error{ErrorCode::disk_full, "the disk is full"});
    REQUIRE_FALSE(store.run(storage::Put{here, key, state_of(store, key).context, {.hlc = ++clock_}}));
    engine.fail_commits(std::nullopt);
  }

  void damage(std::size_t site, LinkedStore& store) {
    if (faults_ < Faults::repairs) return;
    switch (random_.below(faults_ == Faults::losses ? 5 : 2)) {
      case 0:
        for (LinkedStore* peer : all_of(site)) pull_within_site(*peer, store);
        run(store, storage::Recover{here, everywhere.first, everywhere.last});
        break;
      case 1:
        for (LinkedStore* peer : all_of(site)) pull_within_site(*peer, store);
        drop(site, store);
        break;
      case 2:
        for (LinkedStore* replica : all_of(site)) {
          drop(site, *replica);
          std::erase_if(delayed_, [&](const auto& message) { return message.first == replica; });
        }
        break;
      default: drop(site, store);
    }
    for (LinkedStore* peer : all_of(site)) pull_within_site(store, *peer);
  }

  void drop(std::size_t site, LinkedStore& store) {
    run(store, storage::DropPartition{here, everywhere.first, everywhere.last, 1000});
    for (Link& link : links_)
      if (link.source == site || link.sink == site) link.pass.reset();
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
    storage::Reap command{.partition = here, .excludes = faults_ != Faults::none};
    for (LinkedStore* replica : all_of(site)) command.witnesses.push_back(survey(*replica).seen);
    for (const Link& link : links_)
      if (!command.excludes && link.source == site) command.consumers.push_back({survey(any_of(link.sink)).seen});
    for (const Reader& one : readers_)
      if (!command.excludes && one.site == site) command.consumers.push_back({one.reader.covered()});
    build(store);
    run(store, command);
  }

  /// Acts like a read repair, with the defence of lost rows.
  void repair(std::size_t site, LinkedStore& to, LinkedStore& from, const ring::Key& key) {
    const auto merged =
        ask<storage::MergeAnswer>(to, storage::Merge{here, key, causal::encode(state_of(from, key)), true});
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
  Faults faults_;
  bool is_reliable_{};
  std::uint64_t clock_{};
  std::deque<LinkedStore> stores_;
  std::vector<ring::Key> keys_;
  std::vector<Link> links_;
  std::vector<Reader> readers_;
  std::vector<std::pair<LinkedStore*, storage::Command>> delayed_;
  std::map<std::pair<std::size_t, ring::Key>, std::set<causal::Dot>> values_;
};

std::uint64_t setting(const char* name, std::uint64_t usual) {
  const char* text = std::getenv(name);
  return text != nullptr ? std::stoull(text) : usual;
}

Restarts run_histories(Faults faults) {
  Disk::hold_on<MemoryDisk>([] {});
  Restarts total;
  const std::uint64_t first = setting("LINK_MODEL_FIRST", 1), count = setting("LINK_MODEL_SEEDS", 100);
  for (std::uint64_t seed = first; seed < first + count; ++seed)
    for (const bool has_tiny_caches : {false, true}) {
      CAPTURE(seed);
      CAPTURE(has_tiny_caches);
      SitesModel model(seed, faults, has_tiny_caches);
      for (std::uint64_t steps = 50 + seed % 7 * 80; steps > 0; --steps) model.step();
      model.settle();
      if (faults != Faults::losses) model.check_replicas();
      model.check_readers();
      model.count_restarts(total);
    }
  MESSAGE(total.restarts, " restarts in ", total.passes, " passes");
  return total;
}

TEST_CASE("while tombstones wait for everybody, no write is lost or revived, and readers hardly start again") {
  const auto [restarts, passes] = run_histories(Faults::none);
  CHECK(restarts <= passes / 50);
}

TEST_CASE("when tombstones are reaped early, no write is lost or revived, and readers keep no deleted value") {
  const auto [restarts, passes] = run_histories(Faults::reaping);
  CHECK(restarts <= passes / 20);
}

TEST_CASE("when replicas recover and move, no write is lost or revived, and readers keep no deleted value") {
  const auto [restarts, passes] = run_histories(Faults::repairs);
  CHECK(restarts <= passes / 20);
}

TEST_CASE("when replicas lose their data, readers keep no value that the site has lost") {
  const auto [restarts, passes] = run_histories(Faults::losses);
  CHECK(restarts <= passes / 10);
}

}  // namespace
}  // namespace starling::test
