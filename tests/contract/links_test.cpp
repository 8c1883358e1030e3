#include <doctest/doctest.h>

#include "base/request_name.hpp"
#include "causal/alias.hpp"
#include "causal/site_actor.hpp"
#include "causal/visibility.hpp"
#include "contract/linked_shards.hpp"
#include "storage/records.hpp"

namespace starling::test {
namespace {

constexpr ClusterId source_site{1};

struct LinkedShards {
  LinkedStore source{storage::Durability::full, 1};
  LinkedStore sink{storage::Durability::full, 2};
  LinkedStore other{storage::Durability::full, 3};
};

storage::PutAnswer replace_value(LinkedStore& store, BytesView name, Bytes value) {
  return store.put(name, std::move(value), store.get(name).context).value();
}

void remove_and_reap(LinkedStore& store, BytesView name) {
  remove(store, name);
  build(store);
  REQUIRE(reap(store, {}).reaped == 1);
}

storage::ChangedKeys changed_keys(LinkedStore& store, causal::Seen since, storage::FindChanged find = {}) {
  find.partitions = {{.keys = keys_after(), .since = std::move(since), .names_max = 100}};
  return ask<storage::FindChangedAnswer>(store, std::move(find)).partitions.at(0).value();
}

FOR_EACH_DISK("a link brings the rows and the replaced dots, and the sink stays verified") {
  auto [source, sink, other] = LinkedShards();
  for (const char* value : {"by a walk", "from the cache"}) {
    for (const char* name : {"a", "b", "c", "a"}) replace_value(source, name, value);
    LinkPass pass{.since = survey(sink).seen, .bytes_max = 1};
    while (!pass.is_read()) merge_linked(sink, pass.read(source));
    CHECK_FALSE(pass.held);
    CHECK_FALSE(merge_linked(sink, pass.last_page()).is_behind);
    sink.crash();
    for (const char* name : {"a", "b", "c"}) CHECK(sink.get(name) == source.get(name));
    CHECK(survey(sink).seen == survey(source).seen);
    pull_within_site(other, sink);
    CHECK(survey(sink).unverified + survey(other).unverified == 0);
  }
}

FOR_EACH_DISK("an offer waits for a missing row, whichever way that comes") {
  auto [source, sink, other] = LinkedShards();
  replace_value(source, "a", "1");
  const auto put = replace_value(source, "a", "2");
  CHECK(merge_linked(other, pull_link(sink, source).last_page()).is_behind);
  CHECK(survey(other).seen.empty());
  deliver(other, "a", put);
  CHECK(survey(other).seen == survey(source).seen);
}

FOR_EACH_DISK("a row that a link has brought does not go back, but on to a third site") {
  auto [source, sink, other] = LinkedShards();
  pull_link(source, sink);
  replace_value(source, "a", "1");
  pull_link(sink, source, source_site);
  const auto own = replace_value(sink, "b", "2");
  LinkPass back{.since = {}, .assumed_sites = {source_site}};
  CHECK(back.read(sink).rows.size() == 1);
  CHECK(back.offer.required == survey(sink).seen);
  CHECK(back.offer.required.contains(own.dot));
  CHECK(LinkPass().read(sink).rows.size() == 2);
}

FOR_EACH_DISK("a reaped delete from a third site that the sink also reaches is not skipped") {
  auto [source, sink, third] = LinkedShards();
  constexpr ClusterId third_site{3};
  replace_value(source, "a", "1");
  pull_link(sink, source);
  replace_value(source, "a", "2");
  pull_link(third, source);
  const causal::Dot tombstone = remove(third, "a").dot;
  pull_link(source, third, third_site);
  build(source);
  REQUIRE(reap(source, {}).reaped == 1);

  LinkPass pass{.since = survey(sink).seen, .assumed_sites = {third_site}};
  pass.read(source);
  REQUIRE(pass.offer.seen.contains(tombstone));
  CHECK((pass.held || pass.offer.required.contains(tombstone)));
}

FOR_EACH_DISK("a replica does not adopt the dot of its own site's chunk from another site") {
  auto [source, sink, other] = LinkedShards();
  storage::Put put = source.put_command("chunk", "bytes");
  put.key = ring::Key::from_bytes(ring::join_names(ring::reserved_bucket, "c1")).value();
  const auto chunk = ask<storage::PutAnswer>(source, put);
  pull_link(sink, source);
  CHECK(rows_of(sink) == 0);
  sink.crash();

  LinkPass back;
  back.read(sink);
  CHECK(merge_linked(other, back.last_page()).lacking.contains(chunk.dot));
  CHECK(merge_linked(source, back.last_page()).lacking.empty());
  pull_within_site(other, source);
  CHECK(rows_of(other) == 1);
}

FOR_EACH_DISK("a retry must mind its own site's write that only another site has received and replaced") {
  auto [writer, other_site, peer] = LinkedShards();
  for (LinkedStore* replica : {&writer, &peer}) join_site(*replica, source_site);
  const causal::Dot stranded = replace_value(writer, "a", "1").dot;
  pull_link(other_site, writer);
  replace_value(other_site, "a", "2");
  pull_link(peer, other_site);
  const storage::WriteMemory memory = ask<storage::GetAnswer>(peer, storage::Get{here, named("a"), 1}).write;
  CHECK(std::ranges::count(memory.unreceived, stranded.actor, &storage::UnreceivedActor::actor) == 1);
}

FOR_EACH_DISK("a stranded attempt that a link has read goes at the sink when the source drops it") {
  auto [stranded, sink, peer] = LinkedShards();
  storage::Put attempt = peer.put_command("a", "old");
  attempt.sibling.request = single_write | 1;
  for (LinkedStore* replica : {&stranded, &peer}) join_site(*replica, source_site);
  const auto first = ask<storage::PutAnswer>(stranded, attempt);
  SUBCASE("by the cache") {}
  SUBCASE("by a retry record") { attempt.recorded = true; }
  ask<storage::PutAnswer>(peer, attempt);
  const causal::Dot last = replace_value(peer, "a", "new").dot;
  pull_link(sink, peer);
  build(sink);
  ask<storage::ReapAnswer>(sink, storage::Reap{.partition = here, .aged = survey(sink).seen});
  sink.crash();
  pull_link(sink, stranded);
  REQUIRE(sink.get("a").find(first.dot) != nullptr);

  deliver(peer, "a", first);
  pull_link(sink, peer);
  CHECK(causal::live_dots(peer.get("a")) == std::vector{last});
  CHECK(causal::live_dots(sink.get("a")) == std::vector{last});
}

FOR_EACH_DISK("a retry that finds its first attempt leaves that sibling as it is") {
  auto [stranded, sink, peer] = LinkedShards();
  storage::Put old = peer.put_command("a", "old");
  old.sibling.request = single_write | 1;
  storage::Put attempt = peer.put_command("a", "new");
  attempt.context = ask<storage::PutAnswer>(peer, old).context;
  attempt.sibling.request = single_write | 2;
  attempt.recorded = attempt.names_replaced = true;
  const auto first = ask<storage::PutAnswer>(stranded, attempt);
  attempt.base = first.object;
  REQUIRE(ask<storage::PutAnswer>(peer, attempt).dot == first.dot);
  CHECK(*peer.get("a").find(first.dot) == *stranded.get("a").find(first.dot));
}

FOR_EACH_DISK("two retried overwrites that have replaced each other leave one value, at both sites") {
  auto [stranded, sink, peer] = LinkedShards();
  for (LinkedStore* replica : {&stranded, &peer}) join_site(*replica, source_site);
  const auto overwrite = [](LinkedStore& replica, std::uint64_t request, bool is_retry) {
    storage::Put attempt = replica.put_command("a", std::to_string(request));
    attempt.sibling.request = single_write | request;
    attempt.sibling.flags = causal::overwrite_flag;
    attempt.recorded = is_retry;
    return ask<storage::PutAnswer>(replica, attempt);
  };
  overwrite(peer, 2, /*is_retry=*/true);
  overwrite(peer, 1, /*is_retry=*/true);
  deliver(peer, "a", overwrite(stranded, 1, /*is_retry=*/false));
  pull_link(sink, peer);
  deliver(peer, "a", overwrite(stranded, 2, /*is_retry=*/false));
  pull_link(sink, peer);
  const auto shown = [](const causal::Object& row) {
    const auto values = causal::visible(row, 0, false);
    REQUIRE(values.size() == 1);
    return row.siblings[values[0].index].dot;
  };
  CHECK(shown(peer.get("a")) == shown(sink.get("a")));
}

FOR_EACH_DISK("a tombstone stays until a new replica would learn from `seen` what it has deleted") {
  auto [source, sink, newcomer] = LinkedShards();
  join_site(sink, ClusterId{2});
  const auto deleted = replace_value(source, "a", "1");
  remove(source, "a");
  merge_linked(sink, LinkPass().read(source));  // without its offer
  build(sink);
  reap(sink, {});
  pull_within_site(newcomer, sink);
  deliver(newcomer, "a", deleted);  // from a stale replica of any site
  CHECK_FALSE(newcomer.get("a").live());

  pull_link(sink, source);
  CHECK(reap(sink, {}).reaped == 1);
}

FOR_EACH_DISK("a cluster takes actors of its site once it has a ring") {
  LinkedStore store;
  CHECK_FALSE(causal::is_of_site(replace_value(store, "a", "1").dot.actor, source_site));
  join_site(store, source_site);
  store.stop_and_start();
  const ActorId actor = replace_value(store, "a", "2").dot.actor;
  CHECK(causal::is_of_site(actor, source_site));
  CHECK(replace_value(store, "a", "3").dot.actor == actor);
}

FOR_EACH_DISK("positions expire when a site gets back the dots of writes that it has lost") {
  auto [source, sink, empty] = LinkedShards();
  bool is_rolled_back = false;
  SUBCASE("the site itself") { is_rolled_back = true; }
  SUBCASE("a third site") {}
  join_site(source, source_site);
  join_site(empty, is_rolled_back ? source_site : ClusterId{3});
  for (const char* value : {"1", "2"}) replace_value(source, "a", value);
  const causal::Seen position = survey(source).seen;
  changed_keys(empty, {});
  pull_link(sink, source);
  pull_link(empty, sink);
  const storage::ChangedKeys found = changed_keys(empty, position, {.registers_only = true});
  CHECK(found.lacks_deletes == is_rolled_back);
  CHECK_FALSE(changed_keys(empty, found.seen).lacks_deletes);
}

FOR_EACH_DISK("a retry need not mind the writes that another site has made and replaced") {
  auto [source, sink, other] = LinkedShards();
  for (const char* value : {"1", "2"}) replace_value(source, "a", value);
  pull_link(sink, source);
  CHECK(ask<storage::GetAnswer>(sink, storage::Get{here, named("a"), 1}).write.unreceived.empty());
}

FOR_EACH_DISK("nor need it wait for the first offer that has their actor") {
  auto [source, sink, other] = LinkedShards();
  join_site(source, consumer_site);
  join_site(sink, ClusterId{2});
  join_site(other, ClusterId{2});
  const auto unreceived_after_writes_at = [&to = sink](LinkedStore& writer) {
    replace_value(writer, "a", "1");
    deliver(to, "a", replace_value(writer, "a", "2"));
    return ask<storage::GetAnswer>(to, storage::Get{here, named("a"), 1}).write.unreceived.size();
  };
  CHECK(unreceived_after_writes_at(source) == 0);
  CHECK(unreceived_after_writes_at(other) == 1);
}

FOR_EACH_DISK("a reaped delete crosses by a resync, which spares the values that the source has not seen") {
  auto [source, sink, other] = LinkedShards();
  for (const char* name : {"deleted", "kept"}) replace_value(source, name, "old");
  pull_link(sink, source);
  pull_link(other, sink);
  const auto sibling = sink.put("deleted", "concurrent").value();
  const causal::Seen position = survey(sink).seen;
  remove_and_reap(source, "deleted");
  SUBCASE("with the cache") {}
  SUBCASE("after a crash") { source.crash(); }

  CHECK(pull_link(sink, source).held);
  CHECK(causal::live_dots(sink.get("deleted")) == std::vector{sibling.dot});
  CHECK(sink.get("kept").live());
  CHECK(survey(sink).unverified == 0);
  CHECK_FALSE(pull_link(sink, source).held);
  CHECK_FALSE(changed_keys(sink, position).lacks_deletes);
  CHECK(pull_link(other, sink).held);
  CHECK(ask<storage::ListHeldAnswer>(other, storage::ListHeld{keys_after()}).held.contains(sibling.dot));
}

FOR_EACH_DISK("a value that arrives behind the comparison voids the offer") {
  auto [source, sink, other] = LinkedShards();
  const auto put = replace_value(source, "a", "1");
  remove_and_reap(source, "a");
  LinkPass pass;
  pass.read(source);
  pass.compare(sink);
  deliver(sink, "a", put);
  CHECK(merge_linked(sink, pass.last_page()).error);
  CHECK(pull_link(sink, source).held);
  CHECK_FALSE(sink.get("a").live());
}

FOR_EACH_DISK("a replica that refuses an offer ends no feed, and reports the delete if the others adopt it") {
  auto [source, sink, other] = LinkedShards();
  join_site(other, ClusterId{2});
  deliver(other, "a", replace_value(source, "a", "1"));
  const causal::Seen position = survey(other).seen;
  remove_and_reap(source, "a");
  LinkPass pass;
  pass.read(source);
  pass.compare(sink);
  REQUIRE(merge_linked(other, pass.last_page()).error);
  REQUIRE_FALSE(merge_linked(sink, pass.last_page()).error);
  pull_within_site(other, sink);
  deliver(other, "a", {.object = causal::encode(sink.get("a"))});
  REQUIRE_FALSE(other.get("a").live());

  const storage::ChangedKeys found = changed_keys(other, position);
  CHECK_FALSE(found.lacks_deletes);
  CHECK(found.keys == std::vector{named("a")});
}

FOR_EACH_DISK("a value that leaves a replica without a write counts as a reaped delete") {
  auto [source, sink, other] = LinkedShards();
  LinkedStore further{storage::Durability::full, 4};
  for (LinkedStore* replica : {&sink, &other}) join_site(*replica, ClusterId{2});
  deliver(other, "a", replace_value(source, "a", "1"));
  remove_and_reap(source, "a");
  const causal::Seen position = survey(other).seen;
  const LinkPass pass = pull_link(sink, source);
  SUBCASE("if the replica has missed the resync") {}
  SUBCASE("if it has refused the offer, and then restarted") {
    REQUIRE(merge_linked(other, pass.last_page()).error);
    other.crash();
  }
  pull_within_site(other, sink);
  pull_link(further, other);
  REQUIRE(further.get("a").live());
  deliver(other, "a", {.object = causal::encode(sink.get("a"))});
  REQUIRE_FALSE(other.get("a").live());

  pull_within_site(sink, other);
  for (LinkedStore* replica : {&sink, &other}) CHECK(changed_keys(*replica, position).lacks_deletes);
  pull_link(further, sink);
  CHECK_FALSE(further.get("a").live());
}

FOR_EACH_DISK("a value that an outdated tombstone of the source covers gets a tombstone at the sink") {
  auto [source, sink, other] = LinkedShards();
  for (LinkedStore* replica : {&sink, &other}) join_site(*replica, ClusterId{2});
  replace_value(source, "a", "1");
  remove(source, "a");
  causal::Object outdated = source.get("a");  // an excluded replica of the source keeps it
  pull_link(other, source);
  deliver(other, "a", replace_value(source, "a", "2"));
  remove_and_reap(source, "a");
  outdated.context.join(survey(source).seen.base());
  merge_linked(sink, {.partition = here, .rows = {{named("a"), causal::encode(outdated)}}});

  pull_within_site(sink, other);
  pull_within_site(other, sink);
  CHECK_FALSE(other.get("a").live());
}

FOR_EACH_DISK("a reader that has a value from a lost replica learns whether a resync has skipped it") {
  auto [source, sink, other] = LinkedShards();
  for (LinkedStore* replica : {&sink, &other}) join_site(*replica, ClusterId{2});
  deliver(other, "a", replace_value(source, "a", "1"));
  const causal::Seen position = survey(other).seen;
  const auto search = [&] {
    const storage::FindChanged find{{{.keys = keys_after(), .since = position, .names_max = 9, .unsettled = position}}};
    return ask<storage::FindChangedAnswer>(sink, find).partitions.at(0).value();
  };
  CHECK_FALSE((search().holds_unsettled || search().lacks_deletes));

  bool has_arrived = false;
  SUBCASE("it has not arrived") {}
  SUBCASE("it has arrived") {
    pull_within_site(sink, other);
    has_arrived = true;
  }
  remove_and_reap(source, "a");
  pull_link(sink, source);
  CHECK(search().keys.size() == (has_arrived ? 1 : 0));
  CHECK(search().lacks_deletes == !has_arrived);
  CHECK(search().holds_unsettled == has_arrived);
  CHECK_FALSE(changed_keys(sink, position).lacks_deletes);
}

FOR_EACH_DISK("a value whose alias a replica has adopted is deleted when it arrives") {
  auto [silent, sink, other] = LinkedShards();
  for (LinkedStore* replica : {&silent, &sink}) join_site(*replica, source_site);
  const auto put = replace_value(silent, "a", "1");
  const causal::Seen position = survey(silent).seen;
  merge_linked(sink, {.partition = here, .offer = {{.seen = causal::aliases_of(position)}}});
  SUBCASE("by anti-entropy") { pull_within_site(sink, silent); }
  SUBCASE("by a read repair") { deliver(sink, "a", put); }
  SUBCASE("as the base of a write") {
    storage::Put tombstone = sink.put_command("a", {});
    tombstone.sibling.tombstone = true;
    tombstone.base = put.object;
    ask<storage::PutAnswer>(sink, tombstone);
  }
  CHECK_FALSE(sink.get("a").live());
  pull_within_site(silent, sink);
  CHECK_FALSE(silent.get("a").live());
  CHECK(changed_keys(sink, position).keys == std::vector{named("a")});
  CHECK_FALSE(changed_keys(sink, position).lacks_deletes);
}

FOR_EACH_DISK("a replica that adopts the alias of its own value adds a tombstone when a repair takes the value") {
  auto [silent, sink, other] = LinkedShards();
  for (LinkedStore* replica : {&silent, &sink}) join_site(*replica, source_site);
  replace_value(silent, "a", "1");
  const causal::Seen position = survey(silent).seen;
  const causal::Seen aliases = causal::aliases_of(position);
  merge_linked(sink, {.partition = here, .offer = {{.seen = aliases, .reaped = aliases.maxima()}}});
  pull_within_site(silent, sink);
  deliver(silent, "a", {.object = causal::encode(sink.get("a"))});
  CHECK_FALSE(silent.get("a").live());
  CHECK(changed_keys(silent, position).keys == std::vector{named("a")});
  CHECK_FALSE(changed_keys(silent, position).lacks_deletes);
}

FOR_EACH_DISK("an alias takes a plain value from the replica that has it, and leaves a chunk") {
  auto [silent, sink, other] = LinkedShards();
  for (LinkedStore* replica : {&silent, &sink}) join_site(*replica, source_site);
  replace_value(silent, "a", "1");
  storage::Put chunk = silent.put_command("chunk", "bytes");
  chunk.key = ring::Key::from_bytes(ring::join_names(ring::reserved_bucket, "c1")).value();
  ask<storage::PutAnswer>(silent, chunk);
  const causal::Seen position = survey(silent).seen;
  const causal::Dot sibling = sink.put("a", "concurrent").value().dot;
  merge_linked(sink, {.partition = here, .offer = {{.seen = causal::aliases_of(position)}}});

  pull_within_site(silent, sink);
  CHECK(causal::live_dots(silent.get("a")) == std::vector{sibling});
  CHECK_FALSE(changed_keys(silent, survey(sink).seen).keys.empty());
  CHECK_FALSE(changed_keys(silent, position).lacks_deletes);
  pull_within_site(sink, silent);
  CHECK(ask<storage::GetAnswer>(sink, storage::Get{here, chunk.key}).object.live());
}

FOR_EACH_DISK("a tombstone that a merge drops counts as reaped, and one that a put replaces does not") {
  auto [source, sink, other] = LinkedShards();
  deliver(other, "a", replace_value(source, "a", "1"));
  deliver(other, "a", remove(source, "a"));
  deliver(other, "a", replace_value(source, "a", "2"));
  CHECK_FALSE(pull_link(sink, other).held);

  deliver(other, "a", remove(source, "a"));
  build(source);
  reap(source, {});
  deliver(other, "a", {.object = causal::encode(source.get("a"))});
  CHECK(pull_link(sink, other).held);
  CHECK_FALSE(sink.get("a").live());
}

FOR_EACH_DISK("a tombstone waits until each consumer has all dots up to it") {
  LinkedStore store;
  const causal::Dot value = replace_value(store, "a", "1").dot;
  storage::Reap command{.partition = here, .consumers = {{causal::Seen()}}};
  command.consumers[0].dots.add(remove(store, "a").dot);
  build(store);
  CHECK(ask<storage::ReapAnswer>(store, command).reaped == 0);
  command.consumers[0].dots.add(value);
  CHECK(ask<storage::ReapAnswer>(store, command).reaped == 1);
}

FOR_EACH_DISK("the data of an older release needs a resync, once") {
  auto [source, sink, other] = LinkedShards();
  replace_value(source, "a", "1");
  storage::Engine& engine = source.disk().engine();
  REQUIRE((engine.begin() && engine.save_record(storage::reaped_record, {}) && engine.commit()));
  source.crash();
  CHECK(pull_link(sink, source).held);
  replace_value(source, "a", "2");
  source.crash();
  CHECK_FALSE(pull_link(sink, source).held);
}

FOR_EACH_DISK("a reader that is ahead of an actor retires it") {
  LinkedStore store;
  const causal::Dot dot = replace_value(store, "a", "1").dot;
  LinkPass pass;
  pass.since.add({dot.actor, dot.n + 1});
  pass.read(store);
  CHECK(replace_value(store, "a", "2").dot.actor != dot.actor);
}

FOR_EACH_DISK("the feed names a reaped delete while the cache has it, and otherwise says that it cannot") {
  LinkedStore store;
  replace_value(store, "a", "1");
  const storage::ChangedKeys first = changed_keys(store, {});
  CHECK(first.keys == std::vector{named("a")});
  CHECK(changed_keys(store, {}, {.only_listed = true, .buckets = {"another"}}).keys.empty());
  CHECK(changed_keys(store, {}, {.registers_only = true}).keys.empty());
  remove_and_reap(store, "a");
  CHECK(changed_keys(store, first.seen).keys == first.keys);
  CHECK_FALSE(changed_keys(store, first.seen).lacks_deletes);
  store.crash();
  CHECK(changed_keys(store, first.seen).lacks_deletes);
  CHECK_FALSE(changed_keys(store, first.seen, {.registers_only = true}).lacks_deletes);
}

FOR_EACH_DISK("a new owner tells retries that its partition's tombstones may have been reaped until it arrived") {
  LinkedStore former, next(storage::Durability::full, 8);
  const auto transfer = [&](std::uint64_t now_ms) {
    const auto page = ask<storage::ScanUnseenAnswer>(former, lacking({}));
    ask<storage::Done>(next, storage::MergePage{here, filled(page), page.seen, true, {}, page.reaped, false, now_ms});
    next.crash();
    return ask<storage::GetAnswer>(next, storage::Get{here, named("k"), /*write_id=*/1}).write.reaped_ms;
  };
  REQUIRE(former.put("k", "value"));
  CHECK(transfer(5000) == 0);
  remove(former, "k");
  build(former);
  REQUIRE(reap(former, {}).reaped == 1);
  CHECK(transfer(7000) == 7000);
}

TEST_CASE("the cache of changes vouches only for what it has not evicted") {
  storage::ChangeCache cache(1000);
  causal::Seen seen;
  cache.follow({here}, seen, 1);
  for (std::uint64_t n = 1; n <= 20; ++n) {
    seen.add({ActorId{1}, n});
    cache.record(here, named("a"), {.siblings = {{.dot = {ActorId{1}, n}}}}, {}, 1);
  }
  causal::Seen since;
  int visits = 0;
  const auto count = [&](causal::Dot, const storage::ChangeCache::Write&) { ++visits; };
  CHECK_FALSE(cache.visit({here}, seen, since, count));
  since.join(ActorId{1}, {17, {}});
  CHECK(cache.visit({here}, seen, since, count));
  CHECK(visits == 3);
  cache.record(here, named("a"), {}, {}, 2 * storage::ChangeCache::life_ms);
  CHECK(cache.empty());
}

TEST_CASE("a long chain of offers is adopted as far as its rows have come") {
  const auto up_to = [](std::uint64_t n) {
    causal::Seen dots;
    dots.join(ActorId{1}, {n, {}});
    return dots;
  };
  causal::WaitingOffers offers;
  for (std::uint64_t n = 2; n <= 100; n += 2) offers.add({.required = up_to(n - 1), .seen = up_to(n)});
  causal::Seen own;
  for (std::uint64_t n = 1; n < 100; n += 2) {
    own.add({ActorId{1}, n});
    while (const auto offer = offers.take_met(own)) own.join(offer->seen);
    CHECK(up_to(n + 1).covers(own));
    if (n < causal::WaitingOffers::separate_max) CHECK(own == up_to(n + 1));
  }
  CHECK(own == up_to(100));
  CHECK(offers.empty());
}

}  // namespace
}  // namespace starling::test
