#include "handoff/delivery.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/planted.hpp"
#include "causal/codec.hpp"
#include "causal/visibility.hpp"
#include "flow/control.hpp"
#include "wire/object_bytes.hpp"

namespace starling::handoff {

namespace {

/// Two of the largest values, and what surrounds them: as much as a write sends. More would keep both nodes from
/// answering others for too long.
constexpr std::size_t part_bytes = 17 * 1024 * 1024;
/// The whole row is written anew with each part.
constexpr Duration part_patience = 2min;

constexpr std::uint32_t discard_batch = 1024;
/// Payloads that stay are read again by each pass, which therefore gets only this fraction of the time.
constexpr int discard_rest_factor = 50;

bool is_expired_payload(const storage::HintedObject& hint, const Step& step) {
  if (!hint.has_payload) return false;
  const auto object = causal::decode_filled_object(hint.object, step.view.baselines);
  return object && object->live() && causal::visible(*object, step.view.time.earliest.unix_ms, false).empty();
}

bool leaving(const Step& step) { return is_leaving(step.view, step.self); }

/// The replicas that get a hint in the place of the target. Nothing while a node that leaves reaches too few of them.
std::optional<std::vector<NodeId>> heirs(PartitionId partition, const Step& step) {
  const auto owners = step.view.ring.owners(partition);
  std::vector<NodeId> heirs;
  std::ranges::copy_if(owners, std::back_inserter(heirs), [&](NodeId owner) {
    return owner != step.self && (!leaving(step) || step.view.peers.reachable(owner));
  });
  if (leaving(step) && heirs.size() < owners.size() / 2 + 1) return std::nullopt;
  return heirs;
}

}  // namespace

void Delivery::begin(std::uint64_t owed, Step& step) {
  owed_ = owed;
  if (stage_ != Stage::idle) return;
  if (step.view.ring.is_fenced(target_) && !leaving(step) && step.view.now < next_discard_) return;
  began_ = step.view.now;
  begin_batch(step);
}

void Delivery::begin_batch(Step& step) {
  trouble_ = false;
  const bool reachable = step.view.peers.reachable(target_);
  if (step.view.ring.find(target_) == nullptr || (leaving(step) && !reachable))
    list(step.config.batch, step);  // There is no node to ask.
  else if (step.view.ring.is_fenced(target_))
    list(discard_batch, step);
  else if (reachable)
    offer(step);
}

void Delivery::offer(Step& step) {
  stage_ = Stage::offered;
  asked_at_ = step.view.now;
  deadline_ = step.view.now + step.config.patience;
  offer_ = step.next_request();
  step.out.send(target_, wire::HandoffOffer{offer_, owed_});
}

void Delivery::on_grant(const wire::HandoffGrant& grant, Step& step) {
  if (stage_ != Stage::offered || grant.request != offer_) return;
  if (grant.credits == 0) {
    stage_ = Stage::idle;
    return;
  }
  if (grant.delay <= Duration::zero()) return list(grant.credits, step);
  stage_ = Stage::granted;
  credits_ = grant.credits;
  deadline_ = step.view.now + std::min(grant.delay, step.config.patience);
  step.out.arm(step.tickets.next(), deadline_);
}

/// The link idles for two round trips between batches, so on a long one a batch is several windows.
std::uint32_t Delivery::batch_bytes(const Step& step) const {
  const std::uint64_t least = step.config.batch_bytes_max;
  const std::uint32_t stretch = flow::stretch(step.view, target_);
  const std::uint64_t window = stretch > 1 ? step.view.flow->background_window(target_).value_or(0) : 0;
  return static_cast<std::uint32_t>(std::clamp(8 * window, least, 2 * least * stretch));
}

void Delivery::list(std::uint32_t hints_max, Step& step) {
  stage_ = Stage::listing;
  waiting_ = step.store(storage::ListHints{
      .target = target_, .after = after_, .hints_max = hints_max, .bytes_max = batch_bytes(step)});
}

bool Delivery::on_storage(port::Ticket ticket, Result<storage::Answer>& answer, Step& step) {
  if (ticket != waiting_ || (stage_ != Stage::listing && stage_ != Stage::settling)) return false;
  if (!answer) {
    stage_ = Stage::idle;
  } else if (stage_ == Stage::settling) {
    next_batch(step);
  } else {
    deliver(std::move(port::expect<storage::ListHintsAnswer>(*answer)), step);
  }
  return true;
}

void Delivery::deliver(storage::ListHintsAnswer page, Step& step) {
  stage_ = Stage::delivering;
  asked_at_ = step.view.now;
  deadline_ = step.view.now + step.config.patience;
  complete_to_ = std::move(page.complete_to);
  const bool given_up = leaving(step) && !step.view.peers.reachable(target_);
  const bool fenced = step.view.ring.is_fenced(target_);
  const bool excluded = step.view.ring.is_excluded(target_);
  const auto strays = std::ranges::partition(page.hints, [&](const auto& hint) {
    if (fenced && (is_expired_payload(hint, step) || (hint.has_payload && excluded))) return false;
    return (step.view.ring.owns(target_, hint.partition) && !given_up) || planted(Bug::hint_to_old_owner);
  });
  move_on({std::move_iterator(strays.begin()), std::move_iterator(strays.end())}, step);
  page.hints.erase(strays.begin(), strays.end());
  if (fenced) return discard(std::move(page.hints), step);
  for (auto& hint : page.hints) {
    if (hint.object.size() > wire::object_bytes_max)
      deliver_in_parts(std::move(hint), step);  // the only one: it fills its page
    else
      send(std::move(hint.object), {hint.partition, std::move(hint.key), hint.fingerprint}, step.config.patience, step);
  }
  if (planted(Bug::hint_dropped))
    for (auto& [request, hint] : std::exchange(sent_, {})) delivered_.push_back(std::move(hint));
  if (sent_.empty()) settle(step);
}

void Delivery::discard(std::vector<storage::HintedObject> hints, Step& step) {
  for (auto& hint : hints) {
    if (hint.has_payload)
      next_discard_ = step.view.now + discard_rest_factor * (step.view.now - began_);
    else
      delivered_.push_back({hint.partition, std::move(hint.key), hint.fingerprint});
  }
  settle(step);
}

void Delivery::send(Bytes object, storage::SettleHints::Delivered hint, Duration patience, Step& step) {
  const wire::RequestId request = step.next_request();
  step.out.send(target_, wire::MergeRequest{.request = request,
                                            .epoch = step.view.ring.version(hint.partition),
                                            .partition = hint.partition,
                                            .key = hint.key.bytes,
                                            .object = std::move(object),
                                            .ttl = patience,
                                            .background = true});
  sent_.emplace(request.value, std::move(hint));
}

void Delivery::deliver_in_parts(storage::HintedObject hint, Step& step) {
  auto object = causal::decode_filled_object(hint.object, step.view.baselines);
  // In the first version a sibling that comes without its value is an empty one.
  if (!object || !step.view.peers.supports(target_, ring::Feature::object_parts)) {
    trouble_ = true;
    return;
  }
  if (taken_.key != hint.key || taken_.fingerprint != hint.fingerprint) taken_ = {hint.key, hint.fingerprint, 0};
  large_ = Large{causal::Parts(*std::move(object), part_bytes, taken_.siblings),
                 {hint.partition, std::move(hint.key), hint.fingerprint}};
  send_part(step);
}

void Delivery::send_part(Step& step) {
  deadline_ = step.view.now + part_patience;
  send(causal::encode_compact(large_->parts.next()), large_->hint, part_patience, step);
}

void Delivery::move_on(std::vector<storage::HintedObject> strays, Step& step) {
  storage::MoveHints moves{.from = target_};
  for (auto& stray : strays) {
    auto to = heirs(stray.partition, step);
    if (!to) continue;
    if (step.view.ring.is_fenced(target_) && to->size() > 1) std::erase(*to, target_);
    moves.moves.push_back({.partition = stray.partition,
                           .key = std::move(stray.key),
                           .to = *std::move(to),
                           .to_ourselves = step.view.ring.owns(step.self, stray.partition)});
  }
  if (!moves.moves.empty()) step.store(std::move(moves));
}

bool Delivery::on_reply(const wire::MergeReply& reply, Step& step) {
  const auto sent = sent_.find(reply.request.value);
  if (sent == sent_.end()) return false;
  const bool more_parts = large_ && !large_->parts.done();
  if (large_) taken_.siblings = reply.error ? 0 : large_->parts.sent();
  if (reply.error)
    trouble_ = true;
  else if (!more_parts)
    delivered_.push_back(std::move(sent->second));
  sent_.erase(sent);
  if (more_parts && !reply.error) {
    send_part(step);
    return true;
  }
  if (sent_.empty()) settle(step);
  return true;
}

void Delivery::on_timer(Step& step) {
  if (step.view.now < deadline_) return;
  if (stage_ == Stage::granted) return list(credits_, step);
  const bool awaits_answer = stage_ == Stage::offered || stage_ == Stage::delivering;
  if (awaits_answer && !flow::is_overdue(step.view, target_, asked_at_, step.config.patience, step.out)) return;
  if (stage_ == Stage::offered) stage_ = Stage::idle;
  if (stage_ != Stage::delivering) return;
  trouble_ = true;
  sent_.clear();
  settle(step);
}

/// What it has acknowledged so far is settled by the next pass at the latest: a delivery repeated changes nothing.
void Delivery::on_peer_lost() {
  if (stage_ != Stage::offered && stage_ != Stage::granted && stage_ != Stage::delivering) return;
  stage_ = Stage::idle;
  sent_.clear();
  delivered_.clear();
  large_.reset();
}

void Delivery::settle(Step& step) {
  large_.reset();
  if (delivered_.empty()) return next_batch(step);
  stage_ = Stage::settling;
  owed_ -= std::min<std::uint64_t>(owed_, delivered_.size());
  waiting_ = step.store(storage::SettleHints{target_, std::exchange(delivered_, {})});
}

void Delivery::next_batch(Step& step) {
  stage_ = Stage::idle;
  after_ = std::exchange(complete_to_, {});
  if (!after_.bytes.empty()) {
    if (!trouble_) begin_batch(step);
  } else if (step.view.ring.find(target_) != nullptr) {
    step.out.send(target_, wire::HandoffOffer{step.next_request(), 0});
  }
}

}  // namespace starling::handoff
