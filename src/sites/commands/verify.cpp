#include "sites/commands/verify.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "base/byte_stream.hpp"
#include "sites/commands/calls.hpp"
#include "sites/commands/digest_walk.hpp"
#include "sites/commands/wait.hpp"
#include "sites/replicas/survey.hpp"

namespace starling::sites {
namespace {

constexpr Duration verify_scan_time = 8s;
constexpr std::size_t suspects_max = 20'000;
constexpr std::size_t named_differences_max = 100;
/// A value can arrive and be deleted between two comparisons, and so seem never to have arrived.
constexpr int recheck_rounds = 2;
/// A key that a lagging link has not brought in this time does differ.
constexpr Duration recheck_wait_max = 7s;

/// The digests of one key. A site that lacks the key has an empty one.
struct BothSites {
  wire::RowDigest here, there;
  friend bool operator==(const BothSites&, const BothSites&) = default;

  port::LinkVerifyReply::Difference::Kind kind() const {
    using enum port::LinkVerifyReply::Difference::Kind;
    if (here.key.empty()) return only_there;
    return there.key.empty() ? only_here : unequal;
  }
};
using ComparedKeys = std::map<Bytes, BothSites>;

ComparedKeys by_key(const DigestPair& pair) {
  ComparedKeys keys;
  for (const wire::RowDigest& row : pair.here) keys[row.key].here = row;
  for (const wire::RowDigest& row : pair.there) keys[row.key].there = row;
  return keys;
}

/// Returns a cursor: the number of the last partitions that are untouched, and the next token of each other one.
Bytes encode_spans(Spans spans, const ring::Ring& ring) {
  if (spans.empty()) return {};
  std::uint32_t untouched = 0;
  for (; !spans.empty(); spans.pop_back(), ++untouched) {
    const PartitionId last{static_cast<std::uint16_t>(ring.partitions() - 1 - untouched)};
    if (spans.back().ranges != whole_partition(last, ring).ranges) break;
  }
  ByteWriter out(varint_bytes_max);
  out.varint(untouched);
  for (const Span& span : spans) out.fixed64(span.ranges.front().first.value);
  return std::move(out).take();
}

Result<Spans> decode_spans(BytesView cursor, const ring::Ring& ring) {
  ByteReader in(cursor);
  const std::uint64_t untouched = cursor.empty() ? ring.partitions() : in.varint();
  in.require(untouched <= ring.partitions());
  Spans spans;
  while (!in.rest().empty() && untouched + spans.size() < ring.partitions()) {
    const Token next{in.fixed64()};
    spans.emplace_back(whole_partition(ring.partition_of(next), ring)).ranges.front().first = next;
  }
  if (!in.finished()) return fail(ErrorCode::invalid, "the cursor is not one that link.verify has returned");
  for (std::uint32_t id = ring.partitions() - untouched; id < ring.partitions(); ++id)
    spans.push_back(whole_partition({static_cast<std::uint16_t>(id)}, ring));
  return spans;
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

Result<ring::Link> link_to_verify(const std::string& name, const ring::Sites& sites) {
  if (name.empty() && sites.links.size() > 1)
    return fail(ErrorCode::invalid, "this cluster has several links: name the one to verify");
  if (name.empty() && !sites.links.empty()) return sites.links.front();
  if (const ring::Link* link = sites.find_link(name)) return *link;
  const ring::Consumer* consumer = sites.find_consumer(name);
  if (name.empty() ? sites.has_other_site() : consumer != nullptr && consumer->is_site())
    return fail(ErrorCode::invalid,
                "this cluster is only the link's source: run 'kvcli link verify' at the other site");
  return no_such_link(name);
}

/// Returns why a link does not deliver, unless it works or only lags.
std::optional<Error> fault_in(const Result<port::LinkWaitReply>& waited) {
  if (!waited) return waited.error();
  for (const port::LinkWaitReply::Pending& pending : waited->pending)
    if (!pending.problem.empty()) return Error{ErrorCode::unavailable, pending.problem};
  return std::nullopt;
}

class Verifier : public std::enable_shared_from_this<Verifier> {
 public:
  Verifier(Runner& runner, ring::Link link, bool repairs, Callback<port::LinkVerifyReply> then)
      : runner_(runner), link_(std::move(link)), repairs_(repairs), reply_{link_.name}, then_(std::move(then)) {}

  void scan(Spans spans) {
    const auto visit = [this, ends_at = runner_.now() + verify_scan_time](PartitionId, const DigestPair& pair) {
      ComparedKeys keys = by_key(pair);
      reply_.keys += keys.size();
      std::erase_if(keys, [](const auto& entry) { return entry.second.here.content == entry.second.there.content; });
      suspects_.merge(keys);
      return runner_.now() < ends_at && suspects_.size() < suspects_max;
    };
    walk_digests(runner_, {port::endpoint_of(link_), link_.cluster, std::move(spans), visit},
                 std::bind_front(&Verifier::on_scanned, shared_from_this()));
  }

 private:
  void on_scanned(const Result<Spans>& rest) {
    if (!rest) return give_up(rest.error());
    reply_.partitions_left = static_cast<std::uint32_t>(rest->size());
    reply_.cursor = encode_spans(*rest, runner_.ring());
    next_round();
  }

  void next_round() {
    if (suspects_.empty() || rounds_++ == recheck_rounds) return finish();
    await_delivery({}, runner_.now() + recheck_wait_max);
  }

  void await_delivery(const Bytes& cursor, Instant ends_at) {
    const auto on_waited = [self = shared_from_this(), ends_at](const Result<port::LinkWaitReply>& waited) {
      self->link_fault_ = fault_in(waited);
      if (!waited || waited->pending.empty() || self->runner_.now() >= ends_at) return self->recheck();
      self->await_delivery(waited->cursor, ends_at);
    };
    wait_for_links(runner_, {link_.name, cursor}, on_waited);
  }

  void recheck() {
    const auto visit = [this](PartitionId, const DigestPair& pair) {
      for (const auto& [key, both] : by_key(pair))
        if (suspects_.contains(key) && suspects_.at(key) == both) unchanged_.insert(suspects_.extract(key));
      return true;
    };
    walk_digests(runner_, {port::endpoint_of(link_), link_.cluster, spans_of(suspects_, runner_.ring()), visit},
                 std::bind_front(&Verifier::on_rechecked, shared_from_this()));
  }

  void on_rechecked(const Result<Spans>& rest) {
    if (!rest) return give_up(rest.error());
    reply_.in_flight += suspects_.size();
    suspects_ = std::exchange(unchanged_, {});
    next_round();
  }

  void finish() {
    if (suspects_.empty() && link_fault_) return give_up(*link_fault_);  // the keys that have changed are not crossing
    reply_.differing = suspects_.size();
    for (const auto& [key, both] : suspects_)
      if (reply_.differences.size() < named_differences_max) reply_.differences.push_back({key, both.kind()});
    if (repairs_ && !suspects_.empty()) return start_resyncs();
    then_(std::move(reply_));
  }

  void start_resyncs() {
    std::set<PartitionId> wanted;
    for (const auto& [key, both] : suspects_) wanted.insert(runner_.ring().partition_of(token_of_row(key)));
    ask_members(runner_, wire::LinkResync{link_.cluster, {wanted.begin(), wanted.end()}},
                std::bind_front(&Verifier::on_resyncs_started, shared_from_this(), wanted));
  }

  void on_resyncs_started(std::set<PartitionId> wanted, const std::map<NodeId, wire::LinkResyncReply>& replies) {
    for (const auto& [member, reply] : replies)
      for (const PartitionId partition : reply.started) wanted.erase(partition);
    if (wanted.empty()) return then_(std::move(reply_));
    then_(fail(ErrorCode::unavailable,
               fmt::format("cannot repair partition {}, because no node is pulling it from {}: repeat the command once "
                           "'kvcli link list' shows the link as running",
                           wanted.begin()->value, link_.name)));
  }

  void give_up(const Error& error) {
    then_(for_client({error.code, fmt::format("cannot compare with {}: {}", link_.name, error.message)}));
  }

  Runner& runner_;
  ring::Link link_;
  bool repairs_;
  port::LinkVerifyReply reply_;
  Callback<port::LinkVerifyReply> then_;
  ComparedKeys suspects_;
  ComparedKeys unchanged_;           ///< the suspects that the present round has confirmed
  std::optional<Error> link_fault_;  ///< of the last wait
  int rounds_{};
};

}  // namespace

void verify_link(Runner& runner, const port::LinkVerifyRequest& request, Callback<port::LinkVerifyReply> then) {
  auto link = link_to_verify(request.name, runner.ring().policy().sites);
  if (!link) return then(std::unexpected(link.error()));
  auto spans = decode_spans(request.cursor, runner.ring());
  if (!spans) return then(std::unexpected(spans.error()));
  std::make_shared<Verifier>(runner, *std::move(link), request.repair, std::move(then))->scan(*std::move(spans));
}

}  // namespace starling::sites
