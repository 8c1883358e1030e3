#include "kvcheck/query_record.hpp"

namespace starling::kvcheck {

namespace {

/// The rules only ask whether a cursor or a context is there.
constexpr const char* opaque = "-";

sim::Query::Page page_of(const Record& record, sim::Op::Ranged kind) {
  sim::Query::Page page{.cursor = kind == sim::Op::Ranged::watch || !record.flag("last") ? opaque : ""};
  if (!record.flag("waits")) page.disturbance = sim::Exemption::short_timeout;
  if (kind == sim::Op::Ranged::count) {
    page.count = record.get<std::uint64_t>("count");
    return page;
  }
  for (const Record& item : record.list<Record>("items"))
    page.items.push_back({item.get<std::string>("key"),
                          item.has("values") ? item.list<Bytes>("values") : std::vector<Bytes>{}, opaque,
                          item.flag("deleted")});
  return page;
}

}  // namespace

sim::Op::Strength read_quorum(const Record& record) {
  using enum sim::Op::Strength;
  if (!record.has("quorum")) return majority;
  return record.choice<sim::Op::Strength>("quorum", {{"one", one}, {"quorum", majority}, {"all", all}});
}

RecordedQuery read_query(const Record& record) {
  using Ranged = sim::Op::Ranged;
  const auto text = [&](const char* name) { return record.find<std::string>(name).value_or(""); };
  sim::Query query{.kind = record.choice<Ranged>(
                       "op", {{"query", Ranged::query}, {"count", Ranged::count}, {"watch", Ranged::watch}}),
                   .client = record.get<std::size_t>("client"),
                   .strength = read_quorum(record),
                   .start = text("start"),
                   .end = text("end"),
                   .prefix = text("prefix"),
                   .reverse = record.flag("reverse"),
                   .limit = static_cast<std::uint32_t>(
                       std::min<std::uint64_t>(record.find<std::uint64_t>("limit").value_or(0), UINT32_MAX)),
                   .names_only = record.flag("keys_only"),
                   .from_now = record.flag("from_now"),
                   .caught_up = record.has("caught_up") ? record.time("caught_up") : sim::unbounded};
  std::vector<sim::Op> requests;
  for (const Record& page : record.list<Record>("pages")) {
    const Instant began = page.time("began"), ended = page.time("ended");
    Record::require(began <= ended, "ended", "at least \"began\"");
    Record::require(!query.finished(), "last", "in the last page only");
    query.pages.push_back(page_of(page, query.kind));
    requests.push_back(
        {.client = query.client,
         .strength = query.strength,
         .began = began,
         .ended = ended,
         .outcome = sim::Outcome::done,
         .attempts = {{.host = sim::any_host, .began = began, .ended = ended, .outcome = sim::Outcome::done}},
         .ranged = query.kind});
  }
  return {record.get<std::string>("collection"), std::move(query), std::move(requests)};
}

}  // namespace starling::kvcheck
