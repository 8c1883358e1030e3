#include "kvcheck/recording.hpp"

#include <algorithm>
#include <istream>

#include "kvcheck/query_record.hpp"
#include "kvcheck/record.hpp"

namespace starling::kvcheck {

namespace {

using sim::AtomicOp;
using sim::Op;
using sim::Outcome;
using Names = std::vector<std::string>;

/// The rules for a plain key take time and memory quadratic in its operations.
constexpr std::size_t plain_ops_max = 20'000;

sim::Attempt attempt_of(const Record& record) {
  using enum Outcome;
  sim::Attempt attempt{
      .host = record.find<std::size_t>("node").value_or(sim::any_host),
      .began = record.time("began"),
      .ended = record.time("ended"),
      .outcome = record.choice<Outcome>("outcome", {{"done", done}, {"refused", refused}, {"in_doubt", in_doubt}}),
      .words = record.find<std::string>("error").value_or("")};
  Record::require(attempt.began <= attempt.ended, "ended", "at least \"began\"");
  return attempt;
}

std::optional<Duration> ttl_of(const Record& record) {
  const auto ms = record.find<std::uint64_t>("ttl_ms").value_or(0);
  Record::require(ms <= 1'000'000'000'000, "ttl_ms", "at most 1e12");
  return ms == 0 ? std::nullopt : std::optional<Duration>(std::chrono::milliseconds(ms));
}

std::optional<Nodes> nodes_of(const Record& record, const char* name) {
  if (!record.has(name)) return std::nullopt;
  const auto nodes = record.list<sim::HostIndex>(name);
  return Nodes(nodes.begin(), nodes.end());
}

sim::AtomicAnswer answer_of(const Record& result, const AtomicOp& op) {
  const bool conditional = op.if_version || op.if_value || op.if_present || op.kind == AtomicOp::Kind::remove;
  return {.applied = op.kind != AtomicOp::Kind::get &&
                     (conditional ? result.get<bool>("applied") : result.find<bool>("applied").value_or(true)),
          .found = result.find<bool>("found"),
          .value = result.find<std::string>("value"),
          .version = result.find<std::uint64_t>("version")};
}

class Parser {
 public:
  Recording parse(std::istream& in) {
    for (std::string text; std::getline(in, text);) {
      ++line_;
      if (text.empty()) continue;
      const auto object = nlohmann::json::parse(text, nullptr, false);
      if (!object.is_object()) throw Malformed(in.eof() ? "the file is truncated" : "not a JSON object");
      read(Record(object));
    }
    if (!ended_) throw Malformed("the file is truncated: it has no \"end\" record, so writes may be missing");
    resolve_operations();
    resolve_replicas();
    resolve_queries();
    find_calm();
    for (const sim::Move& move : moves_)
      for (const auto& [key, count] : plain_ops_) run_.ending.moves.push_back({key, move.since, move.until});
    run_.tolerance.clocks = run_.ending.clocks;
    for (const AtomicOp& op : run_.atomic) run_.tolerance.rollbacks[op.key] = atomic_void_;
    std::ranges::stable_sort(run_.requests, {}, [](const Request& request) { return request.attempt.ended; });
    return std::move(run_);
  }

  std::size_t line() const { return line_; }

 private:
  /// An operation whose values are still names: lines come in any order.
  struct NamedOp {
    std::size_t line{};
    Op op{};
    std::string value{};
    Names names{};  ///< read or covered
  };

  void read(const Record& record) {
    const auto type = record.get<std::string>("type");
    if (ended_) throw Malformed("a record follows \"end\"");
    if (std::exchange(started_, true) == (type == "start")) throw Malformed("\"start\" must come first, and only once");
    if (type == "start") return read_start(record);
    if (type == "op")
      return record.get<std::string>("op").starts_with("atomic.") ? read_atomic(record) : read_plain(record);
    if (type == "query") return queries_.push_back(read_query(record));
    if (type == "replica") return read_replica(record);
    if (type == "fault") return read_fault(record);
    if (type == "status")
      run_.healthy[record.time("at")] = record.get<bool>("healthy");
    else
      ended_ = record.choice<bool>("type", {{"end", true}, {"note", false}});
  }

  void read_start(const Record& record) {
    Record::require(record.get<std::uint64_t>("format") == 1, "format", "1 for this kvcheck");
    run_.ending.replicas = record.get<std::size_t>("replicas");
    Record::require(run_.ending.replicas > 0, "replicas", "at least 1");
    run_.ending.at = {};
    run_.ending.clocks.uncertainty = record.find<Duration>("clock_error").value_or(100ms);
    Limits& limits = run_.limits;
    limits.grace = record.find<Duration>("grace").value_or(limits.grace);
    limits.served_min = record.find<double>("served_min").value_or(limits.served_min);
    limits.gap_max = record.find<Duration>("gap_max").value_or(limits.gap_max);
  }

  std::size_t key_of(const Record& record) { return key_number(record.get<std::string>("key")); }

  std::size_t key_number(const std::string& name) {
    const auto [found, fresh] = key_numbers_.try_emplace(name, run_.keys.size());
    if (fresh) run_.keys.push_back(found->first);
    return found->second;
  }

  void add_requests(const Record& record, std::size_t key, Op::Strength strength, std::vector<sim::Attempt> attempts) {
    const std::size_t count = run_.ending.replicas;
    const std::optional<Nodes> replicas = nodes_of(record, "replicas");
    Record::require(!replicas || replicas->size() == count, "replicas", fmt::format("{} different nodes", count));
    const Nodes fallbacks = record.flag("sloppy") ? nodes_of(record, "fallbacks").value_or(Nodes{}) : Nodes{};
    const auto op = record.get<std::string>("op");
    if (std::ranges::all_of(attempts, [](const sim::Attempt& one) { return one.host == sim::any_host; })) {
      attempts.back().began = attempts.front().began;
      attempts.erase(attempts.begin(), attempts.end() - 1);
    }
    for (const sim::Attempt& attempt : attempts) {
      const bool at_replica = replicas && replicas->contains(attempt.host);
      const bool forwarded = op.starts_with("atomic.") || (op != "get" && !at_replica);
      run_.requests.push_back({attempt, key, sim::quorum_of(strength, count), forwarded, replicas, fallbacks});
    }
  }

  std::vector<sim::Attempt> read_attempts(const Record& record, std::size_t key, Op::Strength strength) {
    std::vector<sim::Attempt> attempts;
    for (const Record& item : record.list<Record>("attempts")) {
      const sim::Attempt attempt = attempt_of(item);
      if (!attempts.empty() && (attempts.back().outcome == Outcome::done || attempt.began < attempts.back().began))
        throw Malformed("\"attempts\" must be in order, and only the last can be done");
      attempts.push_back(attempt);
    }
    Record::require(!attempts.empty(), "attempts", "a list of at least one");
    add_requests(record, key, strength, attempts);
    if (const sim::Attempt first = attempts.front(); record.flag("retried") && outcome_of(attempts) != Outcome::refused)
      attempts.insert(attempts.begin(),
                      {first.host, first.began, first.began, Outcome::in_doubt, "the library may retry"});
    return attempts;
  }

  void read_plain(const Record& record) {
    using enum Op::Kind;
    NamedOp& named = plain_.emplace_back(line_);
    Op& op = named.op;
    op.kind = record.choice<Op::Kind>("op", {{"get", get}, {"put", put}, {"delete", remove}, {"touch", touch}});
    op.client = record.get<std::size_t>("client");
    op.key = key_of(record);
    if (++plain_ops_[op.key] > plain_ops_max)
      throw Malformed(fmt::format("a plain key may have {} operations; use more keys", plain_ops_max));
    op.strength = read_quorum(record);
    op.replace = record.flag("replace");
    op.ttl = ttl_of(record);
    op.found = record.flag("found");
    op.sloppy = record.flag("sloppy");
    op.stood_in = record.flag("stood_in");
    if (record.has("delivered")) op.delivered = record.time("delivered");
    op.unread = op.kind == remove && !record.has("covers");
    op.attempts = read_attempts(record, op.key, op.strength);
    op.began = op.attempts.front().began;
    op.ended = op.attempts.back().ended;
    op.outcome = outcome_of(op.attempts);
    if (op.kind == put) named.value = record.get<std::string>("value");
    if (op.is_write() && record.has("covers")) named.names = record.list<std::string>("covers");
    if (op.kind == get && op.outcome == Outcome::done) named.names = record.list<std::string>("values");
  }

  void read_atomic(const Record& record) {
    using enum AtomicOp::Kind;
    AtomicOp& op = run_.atomic.emplace_back();
    op.kind = record.choice<AtomicOp::Kind>(
        "op", {{"atomic.get", get}, {"atomic.put", put}, {"atomic.delete", remove}, {"atomic.add", add}});
    op.client = record.get<std::size_t>("client");
    op.key = key_of(record);
    if (op.kind == put) op.value = record.get<std::string>("value");
    if (op.kind == add) op.addend = record.get<std::int64_t>("addend");
    op.if_version = record.find<std::uint64_t>("if_version");
    op.if_value = record.find<std::string>("if_value");
    op.if_present = record.flag("if_present");
    op.ttl = ttl_of(record);
    op.keep_ttl = record.flag("keep_ttl");
    op.attempts = read_attempts(record, op.key, Op::Strength::majority);
    if (op.outcome() == Outcome::done) op.answer = answer_of(record.get<Record>("result"), op);
  }

  void read_replica(const Record& record) {
    run_.ending.at = std::max(run_.ending.at, record.time("at"));
    replicas_.emplace_back(sim::Holding{.host = record.get<std::size_t>("node"), .key = key_of(record)},
                           record.list<std::string>("values"));
  }

  void read_fault(const Record& record) {
    const Instant began = record.time("began");
    const Instant ended = record.time("ended");
    Record::require(began <= ended, "ended", "at least \"began\"");
    run_.faults.push_back({.begins = began, .ends = ended, .what = record.get<std::string>("what"), .mended = "over"});
    const auto impaired = record.list<std::size_t>("impairs");
    const Instant over = ended + record.find<Duration>("grace").value_or(run_.limits.grace);
    const Instant detected = record.has("detected") ? record.time("detected") : began;
    run_.impairments.push_back({began, detected, over, {impaired.begin(), impaired.end()}});
    if (const auto loss = record.find<Record>("loses"))
      run_.ending.losses.push_back(
          {loss->get<std::size_t>("node"), loss->time("since"), ended, began, loss->flag("silent")});
    if (record.flag("moves")) moves_.push_back({.since = began, .until = over});
    if (record.flag("voids_atomic")) atomic_void_ = std::min(atomic_void_, began);
    if (record.flag("slow_network"))
      run_.ending.clocks.faults.push_back({sim::Exemption::clock_uncertainty, began, over, 1s});
    if (record.flag("wrong_clocks"))
      run_.ending.clocks.faults.push_back({sim::Exemption::wrong_clocks, began, over, std::chrono::years(10)});
  }

  /// Numbers the plain operations by their start, and replaces each value's name with the number of its put.
  void resolve_operations() {
    std::ranges::stable_sort(plain_, {}, [](const NamedOp& named) { return named.op.began; });
    for (sim::OpId id = 0; id < plain_.size(); ++id) {
      const auto& [line, op, value, names] = plain_[id];
      line_ = line;
      if (op.kind == Op::Kind::put && !writers_.try_emplace({op.key, value}, id).second)
        throw Malformed(fmt::format("value \"{}\" is put twice; names must be unique within a key", value));
    }
    for (auto& [line, op, value, names] : plain_) {
      line_ = line;
      for (const std::string& name : names) {
        const auto writer = writers_.find({op.key, name});
        if (writer == writers_.end())
          op.phantoms.push_back(name);
        else if (!op.is_write())
          op.repeats |= !op.values.insert(writer->second).second;
        else if (writer->second < run_.plain.ops.size())
          op.covers.insert(writer->second);
        else
          throw Malformed(fmt::format("the write covers \"{}\", whose put began later", name));
      }
      run_.plain.ops.push_back(std::move(op));
    }
  }

  /// Gives each value the bytes that the rules expect of its put, and a dot of its own.
  void resolve_replicas() {
    std::map<std::pair<std::size_t, std::string>, std::size_t> dots;
    for (auto& [holding, names] : replicas_) {
      if (!names.empty() && !plain_ops_.contains(holding.key))
        throw Malformed(fmt::format("key \"{}\" has a replica record, but no operations", run_.keys[holding.key]));
      std::ranges::sort(names);
      for (const std::string& name : names) {
        const auto writer = writers_.find({holding.key, name});
        causal::Sibling& sibling = holding.object.siblings.emplace_back();
        sibling.dot.n = dots.try_emplace({holding.key, name}, dots.size()).first->second;
        sibling.value = writer == writers_.end() ? name : run_.plain.value_of(writer->second);
      }
      run_.ending.holdings.push_back(std::move(holding));
    }
  }

  void resolve_queries() {
    for (RecordedQuery& recorded : queries_) {
      sim::Query& query = run_.queries.emplace_back(std::move(recorded.query));
      const std::string prefix = recorded.collection + '/';
      for (auto key = key_numbers_.lower_bound(prefix); key != key_numbers_.end() && key->first.starts_with(prefix);
           ++key)
        query.keys.emplace(key->first.substr(prefix.size()), key->second);
      for (std::size_t i = 0; i < query.pages.size(); ++i) {
        Op& request = recorded.requests[i];
        request.key = key_number(prefix);
        resolve_page(query.pages[i], request, query.keys);
      }
    }
  }

  void resolve_page(sim::Query::Page& page, const Op& request, const std::map<Bytes, std::size_t>& keys) {
    page.request = run_.plain.ops.size();
    run_.plain.ops.push_back(request);
    for (const Impairment& fault : run_.impairments)
      if (fault.began <= request.ended && request.began <= fault.ended)
        page.disturbance = sim::Exemption::node_impaired;
    for (sim::Query::Item& item : page.items)
      for (Bytes& value : item.values)
        if (keys.contains(item.name) && writers_.contains({keys.at(item.name), value}))
          value = run_.plain.value_of(writers_.at({keys.at(item.name), value}));
  }

  void find_calm() {
    std::vector<Impairment> faults = run_.impairments;
    std::ranges::sort(faults, {}, &Impairment::began);
    Instant since{};
    for (const Impairment& fault : faults) {
      if (since < fault.began) run_.ending.calm.add(since, fault.began);
      since = std::max(since, fault.ended);
    }
    run_.ending.calm.add(since, sim::unbounded);
  }

  Recording run_;
  std::size_t line_{};
  bool started_{};
  bool ended_{};
  std::map<std::string, std::size_t> key_numbers_;
  std::vector<NamedOp> plain_;
  std::vector<RecordedQuery> queries_;
  std::map<std::size_t, std::size_t> plain_ops_;  ///< by key
  std::map<std::pair<std::size_t, std::string>, sim::OpId> writers_;
  std::vector<std::pair<sim::Holding, Names>> replicas_;
  std::vector<sim::Move> moves_;  ///< of every key
  Instant atomic_void_ = sim::unbounded;
};

}  // namespace

Result<Recording> read_recording(std::istream& in) {
  Parser parser;
  try {
    return parser.parse(in);
  } catch (const Malformed& fault) {
    return std::unexpected(Error{ErrorCode::malformed, fmt::format("line {}: {}", parser.line(), fault.what())});
  }
}

}  // namespace starling::kvcheck
