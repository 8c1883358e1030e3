#include "sites/runner/runner.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "port/asker.hpp"
#include "port/own_request.hpp"
#include "sites/runner/foreign_answers.hpp"
#include "wire/object_bytes.hpp"

namespace starling::sites {
namespace {

constexpr Duration member_timeout = 2s;
/// After this time, a site that has refused the newest version may have been upgraded.
constexpr Duration version_retry = 1min;

port::ClientToken token_for(port::Ticket timer) { return {port::first_core_token + timer.number}; }

/// Returns whether the message is part of a link's stream of rows, for which no client waits.
bool carries_rows(const wire::SiteMessage& message) {
  if (const auto* read = std::get_if<wire::ReplicaReadReply>(&message))
    return std::ranges::any_of(read->found.pages, [](const wire::PartitionPage& page) { return !page.rows.empty(); });
  return std::holds_alternative<wire::ReplicaApply>(message);
}

Result<Bytes> encode_for_member(const wire::SiteMessage& message, wire::Version version) {
  if (version < wire::first_version_of(message)) return fail(ErrorCode::unsupported, "a member runs an older release");
  Bytes payload = version == wire::site_version ? wire::encode_compact_site_message({}, message)
                                                : wire::encode_site_message({}, message, version);
  if (payload.size() <= wire::feed_payload_max) return payload;
  return fail(ErrorCode::invalid, fmt::format("{} bytes are too many for one message between nodes", payload.size()));
}

Result<wire::SiteMessage> message_in(BytesView payload, const causal::Baselines* baselines) {
  auto decoded = wire::decode_site_message(payload, baselines);
  if (!decoded) return std::unexpected(std::move(decoded.error()));
  return std::move(decoded->message);
}

}  // namespace

Runner::Runner(NodeId self, std::uint64_t boot_nonce)
    : self_(self), boot_nonce_(boot_nonce), last_request_(port::first_request(port::Room::feed, boot_nonce)) {}

const port::View& Runner::view() const {
  ensure(view_ != nullptr, "a callback runs within a step");
  return *view_;
}

port::Outbox& Runner::out() const {
  ensure(out_ != nullptr, "a callback runs within a step");
  return *out_;
}

void Runner::run(const port::View& view, port::Outbox& out, const std::function<void()>& work) {
  ensure(view_ == nullptr, "steps do not nest");
  view_ = &view;
  out_ = &out;
  work();
  for (; !ready_.empty(); ready_.pop_front()) ready_.front()();
  view_ = nullptr;
  out_ = nullptr;
}

// --- This node ---

void Runner::after(Duration delay, std::function<void()> then) {
  const port::Ticket ticket = tickets_.next();
  timers_.emplace(ticket, std::move(then));
  out().arm(ticket, now() + delay);
}

void Runner::on_timer(port::Ticket ticket) {
  if (auto timer = timers_.extract(ticket)) timer.mapped()();
}

void Runner::start_store(storage::Command command, Callback<storage::Answer> then) {
  const port::Ticket ticket = tickets_.next();
  commands_.emplace(ticket, std::move(then));
  out().store(ticket, std::move(command));
}

void Runner::on_stored(port::Ticket ticket, Result<storage::Answer> answer) {
  if (answer && std::holds_alternative<storage::UnsyncedPut>(*answer)) return;
  if (auto command = commands_.extract(ticket)) command.mapped()(std::move(answer));
}

void Runner::admit(std::uint64_t work, Callback<void> then) {
  flow::Control* flow = view().flow;
  if (flow == nullptr || flow->disk().admit_background(work, now()))
    return ready_.push_back([then = std::move(then)] { then({}); });
  auto resume = [this, then = std::move(then)](const Result<>& turn, const port::View& later, port::Outbox& effects) {
    run(later, effects, [&] { then(turn); });
  };
  flow->disk().hold_background({work, std::move(resume)});
}

void Runner::start_request(port::ClientRequest request, Callback<port::ClientReply> then) {
  const port::Ticket timer = tickets_.next();
  queued_requests_.emplace(timer, std::move(request));
  requests_.emplace(token_for(timer), std::move(then));
  out().arm(timer, now());
}

std::optional<port::ClientAsked> Runner::take_request(port::Ticket timer, WallTime wall) {
  auto queued = queued_requests_.extract(timer);
  if (!queued) return std::nullopt;
  return port::ClientAsked{token_for(timer), std::move(queued.mapped()), wall};
}

port::ArmTimer Runner::take_answer(port::AnswerClient answer, Instant now) {
  auto request = requests_.extract(answer.token);
  ensure(!request.empty(), "a request is answered once");
  const port::Ticket timer = tickets_.next();
  timers_.emplace(timer, [then = std::move(request.mapped()), reply = std::move(answer.reply)]() mutable {
    if (auto* failure = std::get_if<port::Failure>(&reply)) return then(std::unexpected(std::move(failure->error)));
    then(std::move(reply));
  });
  return {timer, now};
}

// --- Other members ---

void Runner::answer_soon(OnMessage then, Result<wire::SiteMessage> reply) {
  ready_.emplace_back([then = std::move(then), reply = std::move(reply)]() mutable { then(std::move(reply)); });
}

void Runner::start_ask(NodeId node, wire::SiteMessage request, OnMessage then, Duration wait) {
  const wire::RequestId id{++last_request_};
  Question& question = questions_[id] = {node, {}, std::move(then)};
  question.timeout.start(now() + wait, member_timeout);
  const auto answer = [this, id](Result<wire::SiteMessage> reply) {
    if (auto open = questions_.extract(id)) answer_soon(std::move(open.mapped().then), std::move(reply));
  };
  if (node == self_)
    return ready_.push_back([this, request = std::move(request), answer]() mutable {
      handlers_.handle(self_, std::move(request), answer);
    });
  if (!view().peers.reachable(node)) return answer(fail(ErrorCode::unavailable, "a replica is unreachable"));
  const bool is_new = view().peers.supports(node, ring::Feature::site_messages_2);
  auto payload = encode_for_member(request, is_new ? wire::site_version : wire::oldest_site_version);
  if (!payload) return answer(std::unexpected(std::move(payload.error())));
  out().send(node, wire::FeedRequest{id, ring().epoch(), *std::move(payload), carries_rows(request)});
}

void Runner::on_message(NodeId from, const wire::FeedRequest& request) {
  auto decoded = wire::decode_site_message(request.payload, view().baselines);
  const wire::Version version = decoded ? decoded->version : wire::oldest_site_version;
  const auto respond = [this, from, id = request.request, version](const Result<wire::SiteMessage>& reply) {
    Result<Bytes> payload = reply ? encode_for_member(*reply, version) : std::unexpected(reply.error());
    if (!payload) return out().send(from, wire::FeedReply{id, std::move(payload.error()), ring().epoch()});
    out().send(from, wire::FeedReply{id, std::nullopt, ring().epoch(), *std::move(payload), carries_rows(*reply)});
  };
  if (decoded) return handlers_.handle(from, std::move(decoded->message), respond);
  out().notice_undecodable(from, decoded.error());
  respond(std::unexpected(decoded.error()));
}

void Runner::on_message(NodeId from, const wire::FeedReply& reply) {
  const auto found = questions_.find(reply.request);
  if (found == questions_.end() || found->second.node != from) return;
  const auto question = questions_.extract(found);
  question.mapped().then(reply.error ? std::unexpected(*reply.error) : message_in(reply.payload, view().baselines));
}

void Runner::fail_questions(const std::function<bool(Question&)>& has_failed, const char* why) {
  for (auto next = questions_.begin(); next != questions_.end();) {
    const auto question = next++;
    if (!has_failed(question->second)) continue;
    answer_soon(std::move(question->second.then), fail(ErrorCode::unavailable, why));
    questions_.erase(question);
  }
}

void Runner::on_peer_lost(NodeId peer) {
  fail_questions([&](Question& one) { return one.node == peer; }, "the connection to a replica is lost");
}

void Runner::poll() {
  const auto is_overdue = [this](Question& one) {
    // This node loses no message, so it is given up only if the others would be faster.
    if (one.node == self_) return view().has_slow_disk(self_) && now() >= one.timeout.due();
    return one.timeout.has_elapsed(one.node, view(), out());
  };
  fail_questions(is_overdue, "a replica has not answered in time");
  std::erase_if(source_baselines_, [this](const auto& one) { return !ring().policy().sites.find_link(one.first); });
}

// --- Other sites ---

void Runner::start_call(port::SiteRoute route, ClusterId source, const wire::SiteMessage& request, OnMessage then) {
  route.endpoint.cluster = source;
  route.answer_bytes_max = answer_bytes_max(request);
  if (source && now() < older_until_[source])
    return start_call(route, request, wire::oldest_site_version, std::move(then));
  const auto fall_back = [this, route, request, then = std::move(then)](Result<wire::SiteMessage> reply) {
    if (reply || reply.error().code != ErrorCode::unsupported) return then(std::move(reply));
    start_call(route, request, wire::oldest_site_version,
               [this, site = route.endpoint.cluster, then](Result<wire::SiteMessage> older) {
                 if (older) older_until_[site] = now() + version_retry;
                 then(std::move(older));
               });
  };
  start_call(route, request, wire::site_version, fall_back);
}

void Runner::start_call(port::SiteRoute route, const wire::SiteMessage& request, wire::Version version,
                        OnMessage then) {
  const ClusterId source = route.endpoint.cluster;
  const DeltaSender::Series series{source, request.index(), route.wait > Duration()};
  std::shared_ptr<SourceBaselines> baselines;
  if (version == wire::site_version && source && ring().policy().sites.find_link(source) != nullptr) {
    auto& known = source_baselines_[source];
    baselines = known = known ? known : std::make_shared<SourceBaselines>();
  }
  const wire::SiteHeader header{ring().cluster(), source};
  Bytes full = baselines ? baselines->encode(header, request) : wire::encode_site_message(header, request, version);
  Bytes shortened = deltas_.shorten(series, full);
  const OnMessage finish = [this, series, full, then = std::move(then)](Result<wire::SiteMessage> reply) {
    if (reply) deltas_.on_answered(series, full);
    if (!reply && reply.error().code == unknown_baseline) {
      source_baselines_.erase(series.site);
      reply.error().code = ErrorCode::unavailable;  // so the caller tries again
    }
    then(std::move(reply));
  };
  const auto repeat_in_full = [this, route, baselines, full, finish](Result<wire::SiteMessage> reply) {
    if (!reply && reply.error().code == unknown_base) return send_call({route, baselines, finish}, full);
    finish(std::move(reply));
  };
  send_call({route, baselines, repeat_in_full}, std::move(shortened));
}

void Runner::send_call(Call call, Bytes payload) {
  const port::Ticket ticket = tickets_.next();
  out().add(port::SiteCall{ticket, call.route, std::move(payload)});
  calls_.emplace(ticket, std::move(call));
}

void Runner::on_answer(port::SiteAnswer answer) {
  const auto open = calls_.extract(answer.ticket);
  if (!open) return;
  const Call& call = open.mapped();
  Result<wire::SiteMessage> message = answer.payload.and_then([&](const Bytes& payload) {
    auto decoded = call.baselines ? call.baselines->decode(payload) : wire::decode_site_message(payload);
    if (decoded && call.baselines) fetch_baselines(call, decoded->header.baselines);
    return std::move(decoded).transform([](wire::DecodedSiteMessage&& one) { return std::move(one.message); });
  });
  answer.payload = Bytes();
  tame_texts(message);
  call.then(std::move(message));
}

void Runner::fetch_baselines(const Call& answered, std::uint64_t digest) {
  auto request = answered.baselines->next_fetch(digest);
  if (!request) return;
  call({answered.route.endpoint}, answered.route.endpoint.cluster, *std::move(request),
       std::bind_front(&SourceBaselines::on_fetched, answered.baselines));
}

}  // namespace starling::sites
