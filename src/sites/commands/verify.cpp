#include "sites/commands/verify.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "base/byte_stream.hpp"
#include "sites/commands/wait.hpp"
#include "sites/compare/comparison.hpp"
#include "sites/runner/calls.hpp"

namespace starling::sites {
namespace {

constexpr Duration verify_scan_time = 8s;
constexpr std::size_t named_differences_max = 100;
/// A value can arrive and be deleted between two comparisons, and so seem never to have arrived.
constexpr int recheck_rounds = 2;
/// A key that a lagging link has not brought in this time does differ.
constexpr Duration recheck_wait_max = 7s;

port::LinkVerifyReply::Difference::Kind kind_of(const BothSites& both) {
  using enum port::LinkVerifyReply::Difference::Kind;
  if (both.here.key.empty()) return only_there;
  return both.there.key.empty() ? only_here : unequal;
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
    const auto self = shared_from_this();
    compare_sites(
        runner_,
        {.sides = sides_of_link(port::endpoint_of(link_), link_.cluster),
         .spans = std::move(spans),
         .scan_time = verify_scan_time,
         .is_suspect = [](const Bytes&, const BothSites& both) { return both.here.content != both.there.content; },
         .rechecks = recheck_rounds,
         .await_delivery =
             [self](std::function<void()> then) {
               self->await_delivery({}, self->runner_.now() + recheck_wait_max, std::move(then));
             }},
        std::bind_front(&Verifier::finish, self));
  }

 private:
  void await_delivery(const Bytes& cursor, Instant ends_at, std::function<void()> then) {
    const auto on_waited = [self = shared_from_this(), ends_at, then](const Result<port::LinkWaitReply>& waited) {
      self->link_fault_ = fault_in(waited);
      if (!waited || waited->pending.empty() || self->runner_.now() >= ends_at) return then();
      self->await_delivery(waited->cursor, ends_at, then);
    };
    wait_for_links(runner_, {link_.name, cursor}, on_waited);
  }

  void finish(const Result<Compared>& compared) {
    if (!compared) return give_up(compared.error());
    const ComparedKeys& differing = compared->differing;
    if (differing.empty() && link_fault_) return give_up(*link_fault_);  // the keys that have changed are not crossing
    reply_.keys = compared->keys;
    reply_.in_flight = compared->in_flight;
    reply_.differing = differing.size();
    reply_.partitions_left = static_cast<std::uint32_t>(compared->rest.size());
    reply_.cursor = encode_spans(compared->rest, runner_.ring());
    for (const auto& [key, both] : differing)
      if (reply_.differences.size() < named_differences_max) reply_.differences.push_back({key, kind_of(both)});
    if (!repairs_ || differing.empty()) return then_(std::move(reply_));
    start_resyncs(runner_, link_.cluster, differing,
                  std::bind_front(&Verifier::on_resyncs_started, shared_from_this()));
  }

  void on_resyncs_started(const std::set<PartitionId>& missed) {
    if (missed.empty()) return then_(std::move(reply_));
    then_(fail(ErrorCode::unavailable,
               fmt::format("cannot repair partition {}, because no node is pulling it from {}: repeat the command once "
                           "'kvcli link list' shows the link as running",
                           missed.begin()->value, link_.name)));
  }

  void give_up(const Error& error) {
    then_(for_client({error.code, fmt::format("cannot compare with {}: {}", link_.name, error.message)}));
  }

  Runner& runner_;
  ring::Link link_;
  bool repairs_;
  port::LinkVerifyReply reply_;
  Callback<port::LinkVerifyReply> then_;
  std::optional<Error> link_fault_;  ///< of the last wait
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
