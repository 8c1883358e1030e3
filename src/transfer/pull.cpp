#include "transfer/pull.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "causal/abbreviation.hpp"
#include "causal/codec.hpp"
#include "flow/control.hpp"

namespace starling::transfer {

namespace {

/// While others want the disk too, one page is asked for after the other, whatever the number of lanes: a request meets
/// one page at most.
constexpr Duration between_pages = 5ms;

}  // namespace

std::uint64_t bytes_of(const wire::PullReply& page) {
  std::uint64_t bytes = page.seen.size() + page.held.size();
  for (const auto& row : page.rows) bytes += row.key.size() + row.object.size();
  return bytes + (page.old_keys ? page.old_keys->size() * sizeof(Token) : 0);
}

void Pull::begin(Share share, std::optional<causal::Seen> theirs, port::Step& step) {
  ensure(idle() || (manner_.purpose == Purpose::barrier && share == share_), "a pull ends before the next begins");
  share_ = share;
  version_ = step.view.ring.version(share.second);
  wanted_ = std::move(theirs);
  promised_.reset();
  after_ = {};
  at_end_ = false;
  old_keys_listed_ = true;
  stage_ = Stage::surveying;
  waiting_ = step.store(storage::Survey{{share_.second}});
}

void Pull::give_up() { stage_ = Stage::idle; }

std::optional<Instant> Pull::due(const Pace& pace) const {
  if (stage_ == Stage::pausing) return pace.free_at();
  if (stage_ == Stage::asked) return timeout_.due();
  return std::nullopt;
}

void Pull::on_timer(Pace& pace, port::Step& step) {
  if (stage_ == Stage::pausing) return ask(pace, step);
  if (stage_ == Stage::asked && timeout_.has_elapsed(share_.first, step.view, step.out)) give_up();
}

void Pull::ask(Pace& pace, port::Step& step) {
  ensure(!at_end_, "the last page is committed even if it is empty, because it brings the source's seen");
  stage_ = Stage::pausing;
  if (step.view.now < pace.free_at()) return;
  stage_ = Stage::asked;
  timeout_.start(step.view.now, manner_.patience);
  request_ = step.next_request();
  step.out.send(share_.first, wire::PullRequest{.request = request_,
                                                .epoch = version_,
                                                .partition = share_.second,
                                                .seen = ours_,
                                                .after = after_.bytes,
                                                .bytes_max = next_page_bytes(step),
                                                .whole = manner_.purpose == Purpose::transfer,
                                                .ttl = manner_.patience,
                                                .lists_held = lists_held_,
                                                .stale_before = stale_before_});
  if (gives_way_) pace.wait_for(between_pages, step.view.now);
}

std::uint32_t Pull::next_page_bytes(const port::Step& step) {
  gives_way_ = !step.view.quiet() || source_is_busy_;
  const std::uint32_t wanted =
      (step.view.quiet() ? manner_.quiet_page_bytes : manner_.page_bytes) * flow::stretch(step.view, share_.first);
  if (step.view.flow == nullptr) return wanted;
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(wanted, step.view.flow->disk().window.size()));
}

Pull::Progress Pull::on_reply(NodeId from, wire::PullReply& reply, Pace& pace, port::Step& step) {
  if (stage_ != Stage::asked || from != share_.first || reply.request != request_) return Progress::not_mine;
  if (reply.error || step.view.ring.version(share_.second) != version_) return fail();
  if (manner_.purpose == Purpose::barrier && !wanted_) {
    auto theirs = causal::decode_seen(reply.seen, step.view.baselines);
    if (!theirs) return fail();
    begin(share_, *std::move(theirs), step);
    return Progress::under_way;
  }
  source_is_busy_ = reply.busy;
  old_keys_listed_ &= reply.old_keys.has_value();
  const std::uint64_t bytes = bytes_of(reply);
  pace.spend(bytes, step.view.now);
  rows_ += reply.rows.size();
  bytes_ += bytes;
  if (auto merged = merge(reply, step); !merged) {
    step.out.notice_undecodable(from, merged.error());
    return fail();
  }
  if (stage_ != Stage::merging) ask(pace, step);
  return Progress::under_way;
}

Pull::Progress Pull::after_page(Pace& pace, port::Step& step) {
  ensure(stage_ == Stage::merging && promised_.has_value(), "only a committed page completes a pull");
  if (gives_way_) pace.rest_after(step.view.now - merging_since_, step.view.now);
  if (at_end_) {
    stage_ = Stage::idle;
    return Progress::done;
  }
  ask(pace, step);
  return Progress::under_way;
}

Result<> Pull::merge(wire::PullReply& reply, port::Step& step) {
  auto seen = causal::decode_seen(reply.seen, step.view.baselines);
  if (!seen) return std::unexpected(std::move(seen.error()));
  if (!promised_) promised_ = *seen;
  at_end_ = reply.complete_to.empty();
  const auto tokens = step.tokens_of(share_.second);
  const ring::Key page_after = after_.bytes.empty() ? ring::Key{.bytes = {}, .token = tokens.first} : after_;
  if (!at_end_) {
    auto complete_to = ring::Key::from_bytes(std::move(reply.complete_to));
    if (!complete_to) return std::unexpected(std::move(complete_to.error()));
    if (*complete_to <= page_after || complete_to->token > tokens.last)
      return starling::fail(ErrorCode::malformed, "a pulled page does not advance");
    after_ = *std::move(complete_to);
  }
  merging_since_ = step.view.now;
  if (planted(Bug::seen_joined_before_rows)) step.store(storage::MergePage{share_.second, {}, *promised_});
  storage::MergePage page{share_.second, {}, at_end_ ? promised_ : std::nullopt, manner_.purpose == Purpose::transfer};
  page.now_ms = step.view.time.latest.value_or(step.view.time.earliest).unix_ms;
  if (!reply.reaped.empty()) {
    auto reaped = storage::decode_reaped_dots(reply.reaped, step.view.baselines);
    if (!reaped) return std::unexpected(std::move(reaped.error()));
    page.reaped = Boxed(*std::move(reaped));
    page.follows_link = !page.transferred && !lists_held_ && !step.view.ring.policy().sites.links.empty();
  } else if (page.transferred || lists_held_) {  // an older source may have reaped anything without this replica
    page.reaped = Boxed(storage::ReapedDots::all_of(*promised_));
  }
  page.rows.reserve(reply.rows.size());
  for (auto& row : reply.rows) {
    auto key = ring::Key::from_bytes(std::move(row.key));
    if (!key) return std::unexpected(std::move(key.error()));
    if (step.view.ring.partition_of(key->token) != share_.second)
      return starling::fail(ErrorCode::malformed, "a pulled row of another partition");
    auto object = causal::decode_stored_object(row.object, step.view.baselines);
    if (!object) return std::unexpected(std::move(object.error()));
    page.rows.push_back({*std::move(key), causal::fill(*std::move(object), *seen)});
  }
  step.out.count(port::NoticeKind::row_pulled, page.rows.size());
  if (lists_held_ && !reply.held.empty()) {
    auto held = causal::decode_seen(reply.held, step.view.baselines);
    if (!held) return std::unexpected(std::move(held.error()));
    const ring::Key last = at_end_ ? ring::Key{.bytes = {}, .token = tokens.last} : after_;
    page.inventories.push_back({page_after, last, *std::move(seen), *std::move(held)});
    // Only after a barrier does a proposal's absence at one replica prove that it has failed or was swept.
    const auto* gained = step.view.gained;
    const bool had_barrier =
        gained == nullptr || !gained->contains(share_.second) || gained->at(share_.second) < stale_before_;
    if (reply.old_keys && had_barrier && !planted(Bug::old_proposal_kept)) {
      if (!std::ranges::is_sorted(*reply.old_keys))
        return starling::fail(ErrorCode::malformed, "a pulled page lists keys out of order");
      page.inventories.back().stale_before = stale_before_;
      page.inventories.back().old_keys = *std::move(reply.old_keys);
    }
  }
  if (page.rows.empty() && !at_end_ && page.inventories.empty()) return {};
  stage_ = Stage::merging;
  waiting_ = step.store(std::move(page));
  return {};
}

Pull::Progress Pull::on_storage(port::Ticket ticket, Result<storage::Answer>& answer, Pace& pace, port::Step& step) {
  if ((stage_ != Stage::surveying && stage_ != Stage::merging) || ticket != waiting_) return Progress::not_mine;
  if (!answer) return fail();
  if (stage_ == Stage::merging) return after_page(pace, step);
  const storage::PartitionSurvey& survey = port::expect<storage::SurveyAnswer>(*answer).partitions.at(0);
  const causal::Seen& ours = survey.seen;
  lists_held_ =
      (survey.recovering || manner_.purpose == Purpose::resync) && step.view.ring.owns(share_.first, share_.second);
  const ring::Member* self = step.view.ring.find(step.self);
  stale_before_ = lists_held_ && self != nullptr ? self->stale_before : Epoch{};
  if (wanted_ && ours.covers(*wanted_)) {
    stage_ = Stage::idle;
    return Progress::done;
  }
  // Each request has it. Beyond so many gaps, receiving some rows again costs less.
  constexpr std::size_t gaps_max = 8192;
  ours_ = causal::encode_compact(causal::abbreviate(ours, gaps_max));
  ask(pace, step);
  return Progress::under_way;
}

Pull::Progress Pull::fail() {
  give_up();
  return Progress::failed;
}

}  // namespace starling::transfer
