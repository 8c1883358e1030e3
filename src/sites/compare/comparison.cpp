#include "sites/compare/comparison.hpp"

#include <memory>
#include <utility>

#include "sites/replicas/survey.hpp"

namespace starling::sites {

namespace {

constexpr std::size_t suspects_max = 20'000;

ComparedKeys by_key(const DigestPair& pair) {
  ComparedKeys keys;
  for (const wire::RowDigest& row : pair.here) keys[row.key].here = row;
  for (const wire::RowDigest& row : pair.there) keys[row.key].there = row;
  return keys;
}

/// Returns spans with exactly the tokens of the keys.
Spans spans_of(const ComparedKeys& keys, const ring::Ring& ring) {
  std::set<Token> tokens;
  for (const auto& [key, both] : keys) tokens.insert(token_of_row(key));
  Spans spans;
  for (const Token token : tokens) {
    const PartitionId partition = ring.partition_of(token);
    if (spans.empty() || spans.back().partition != partition || spans.back().ranges.size() == format::scan_ranges_max)
      spans.push_back({partition});
    spans.back().ranges.push_back({token, token});
  }
  return spans;
}

class Comparer : public std::enable_shared_from_this<Comparer> {
 public:
  Comparer(Runner& runner, Comparison comparison, Callback<Compared> then)
      : runner_(runner), comparison_(std::move(comparison)), then_(std::move(then)) {}

  void scan() {
    const auto visit = [this, ends_at = runner_.now() + comparison_.scan_time](PartitionId, const DigestPair& pair) {
      ComparedKeys keys = by_key(pair);
      result_.keys += keys.size();
      std::erase_if(keys, [this](const auto& entry) { return !comparison_.is_suspect(entry.first, entry.second); });
      suspects_.merge(keys);
      return runner_.now() < ends_at && suspects_.size() < suspects_max;
    };
    walk(std::move(comparison_.spans), visit, &Comparer::on_scanned);
  }

 private:
  void walk(Spans spans, decltype(DigestWalk::visit) visit, void (Comparer::*next)(const Spans&)) {
    walk_digests(runner_, {comparison_.sides, std::move(spans), std::move(visit)},
                 [self = shared_from_this(), next](const Result<Spans>& rest) {
                   if (!rest) return self->then_(std::unexpected(rest.error()));
                   std::invoke(next, self, *rest);
                 });
  }

  void on_scanned(const Spans& rest) {
    result_.rest = rest;
    next_round();
  }

  void next_round() {
    if (!suspects_.empty() && comparison_.rechecks-- > 0)
      return comparison_.await_delivery(std::bind_front(&Comparer::recheck, shared_from_this()));
    result_.differing = std::move(suspects_);
    then_(std::move(result_));
  }

  void recheck() {
    const auto visit = [this](PartitionId, const DigestPair& pair) {
      for (const auto& [key, both] : by_key(pair))
        if (suspects_.contains(key) && suspects_.at(key) == both) unchanged_.insert(suspects_.extract(key));
      return true;
    };
    walk(spans_of(suspects_, runner_.ring()), visit, &Comparer::on_rechecked);
  }

  void on_rechecked(const Spans&) {
    result_.in_flight += suspects_.size();
    suspects_ = std::exchange(unchanged_, {});
    next_round();
  }

  Runner& runner_;
  Comparison comparison_;
  Callback<Compared> then_;
  Compared result_;
  ComparedKeys suspects_;
  ComparedKeys unchanged_;  ///< the suspects that the present round has confirmed
};

}  // namespace

void compare_sites(Runner& runner, Comparison comparison, Callback<Compared> then) {
  std::make_shared<Comparer>(runner, std::move(comparison), std::move(then))->scan();
}

void start_resyncs(Runner& runner, ClusterId source, const ComparedKeys& keys,
                   std::function<void(std::set<PartitionId>)> then) {
  std::set<PartitionId> wanted;
  for (const auto& [key, both] : keys) wanted.insert(runner.ring().partition_of(token_of_row(key)));
  ask_members(runner, wire::LinkResync{source, {wanted.begin(), wanted.end()}},
              [wanted, then = std::move(then)](const std::map<NodeId, wire::LinkResyncReply>& replies) mutable {
                for (const auto& [member, reply] : replies)
                  for (const PartitionId partition : reply.started) wanted.erase(partition);
                then(std::move(wanted));
              });
}

}  // namespace starling::sites
