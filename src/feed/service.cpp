#include "feed/service.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace starling::feed {

namespace {

constexpr Duration poll_timeout = 30s;
constexpr Duration confirm_interval = 1s;

bool is_start(const port::FeedRequest& request) { return request.position.empty() && request.position_token.empty(); }

ReadOptions options_of(const port::FeedRequest& request) {
  // A reader without a position has an empty copy, so it needs no deletes of an earlier attempt.
  const Start start = request.from_now ? Start::skip : is_start(request) ? Start::deliver : Start::open;
  ReadOptions options{.start = start, .names_only = request.names_only};
  if (request.bucket != port::every_bucket) options.filter = {.only_listed = true, .buckets = {request.bucket}};
  if (request.limit != 0) options.changes_max = std::min(request.limit, options.changes_max);
  return options;
}

/// Moves the batch into a reply, and `position` behind it. A partition that fails does not hold up the changes of the
/// others, unless its position has expired.
Result<port::FeedReply> take_batch(Batch batch, Position& position) {
  port::FeedReply reply;
  std::optional<Error> error;
  const auto was_passed_over = [](const PartitionPass& pass) {
    return !pass.has_advanced && !pass.was_new && !pass.is_over();
  };
  if (const auto next = std::ranges::find_if(batch.partitions, was_passed_over); next != batch.partitions.end())
    position.first = static_cast<std::uint32_t>(position.share.index_of(next->id));
  for (PartitionPass& pass : batch.partitions) {
    if (pass.error && pass.error->code == ErrorCode::position_expired) return std::unexpected(*pass.error);
    if (pass.error) error = pass.error;
    reply.more |= !pass.is_current();
    const auto index = static_cast<std::uint32_t>(position.share.index_of(pass.id));
    if (pass.was_searched || pass.position.is_behind == pass.is_current()) position.encoded.outdated.push_back(index);
    pass.position.is_behind = !pass.is_current();
    position.partitions[index] = std::move(pass.position);
    std::ranges::move(pass.changes, std::back_inserter(reply.changes));
  }
  if (error && reply.changes.empty()) return std::unexpected(*error);
  if (!reply.more || std::ranges::any_of(batch.partitions, &PartitionPass::was_first_pass))
    position.delivered_ms = batch.time_ms;
  for (const port::KeyState& change : reply.changes)
    if (change.has_conflict) position.rules.add_conflict(change.key.bucket());
  return reply;
}

/// Returns how long a reader that has caught up waits before its next search.
Duration pause_for(const Position& position, WallTime now) {
  if (std::ranges::any_of(position.partitions, &WatchPosition::is_behind)) return {};
  const std::uint64_t age_ms = now.unix_ms - std::min(position.delivered_ms, now.unix_ms);
  return search_interval - std::chrono::milliseconds(std::min<std::uint64_t>(age_ms, search_interval / 1ms));
}

coordinator::KnownBaselines known_baselines(const port::View& view) { return {view.baselines, view.has_all_baselines}; }

}  // namespace

Service::Service(sites::LocalSite& local, const Secret& secret, std::function<std::uint64_t()> highest_round)
    : local_(local), secret_(secret), names_(local, std::move(highest_round)) {
  local_.serve_sites<wire::SiteChanges>([this](const sites::Caller& caller, wire::SiteChanges request,
                                               const sites::Callback<wire::SiteChangesReply>& reply) {
    on_site(caller.site, std::move(request), reply);
  });
}

Result<> Service::check_consumer(const port::FeedRequest& request) const {
  const std::string& name = request.consumer;
  if (name.empty()) return {};
  if (auto valid = ring::check_site_name(name); !valid) return valid;
  const ring::Consumer* consumer = runner_.ring().policy().sites.find_consumer(name);
  if (consumer == nullptr)
    return fail(ErrorCode::invalid, fmt::format("the feed has no consumer {0}: run 'kvcli feed add {0}'", name));
  if (consumer->is_site())
    return fail(ErrorCode::invalid, fmt::format("{} is a linked site: add a consumer with another name", name));
  if (request.requester && !consumer->user.empty() && consumer->user != request.requester->name)
    return fail(ErrorCode::denied,
                fmt::format("the consumer {} belongs to another user: log in as that user, or add another", name));
  if (!consumer->buckets.empty() && !consumer->buckets.contains(request.bucket))
    return fail(ErrorCode::invalid,
                fmt::format("the consumer {} keeps the deletes of other buckets: name one of those that 'kvcli feed "
                            "list' shows, or add another consumer",
                            name));
  if (consumer->paused)
    return fail(ErrorCode::denied, fmt::format("the consumer {0} is suspended: run 'kvcli link resume {0}'", name));
  return {};
}

Result<> Service::admit(const port::FeedRequest& request, const Poll::Account& account) {
  const ring::Ring& ring = runner_.ring();
  const auto& feature = request.share == port::FeedShare() ? ring::Feature::change_feed : ring::Feature::feed_segments;
  if (auto upgraded = ring::check_upgraded(ring.policy(), feature); !upgraded) return upgraded;
  ensure(request.share.worker < request.share.workers, "the gateway checks the number of a worker");
  if (request.share.workers > ring.partitions())
    return fail(ErrorCode::invalid,
                fmt::format("this cluster has {} partitions, so there can be no more workers", ring.partitions()));
  return check_consumer(request).and_then([&] { return polls_.admit(account); });
}

PositionCodec Service::codec_of(BytesView bucket) const {
  return {fmt::format("{} bucket {}", runner_.ring().cluster().value, bucket), secret_};
}

PositionCodec Service::codec_of(PartitionId partition) const {
  return {fmt::format("{} partition {}", runner_.ring().cluster().value, partition.value), secret_};
}

Result<std::optional<Position>> Service::position_of(const port::FeedRequest& request) {
  const std::uint32_t partitions = runner_.ring().partitions();
  std::optional<Position> position;
  if (!request.position_token.empty()) {
    position = positions_.take(request.position_token, request.bucket);
    if (!position) return position;
  } else if (request.position.empty()) {
    return Position{.partitions = std::vector<WatchPosition>(request.share.size(partitions)), .share = request.share};
  } else {
    const PositionCodec codec = codec_of(request.bucket);
    const Mac token = codec.token_of(request.position);
    position = positions_.take(Bytes(token.begin(), token.end()), request.bucket);
    auto decoded = position ? *std::move(position) : codec.decode(request.position, known_baselines(runner_.view()));
    if (!decoded) return std::unexpected(std::move(decoded.error()));
    position = *std::move(decoded);
  }
  ensure(position->partitions.size() == position->share.size(partitions), "a cluster keeps its number of partitions");
  if (!position->share.includes(request.share))
    return fail(ErrorCode::invalid,
                fmt::format("the position is that of worker {} of {}: read as that worker, or begin without a position",
                            position->share.worker, position->share.workers));
  position->narrow(request.share, partitions);
  return position;
}

void Service::set_position(port::FeedReply& reply, Position position, const port::FeedRequest& request) {
  const PositionCodec codec = codec_of(request.bucket);
  if (!runner_.ring().policy().allows(ring::Feature::feed_segments)) {
    reply.position = codec.encode(position);
    return;
  }
  auto [bytes, appends] = codec.encode_segment(position, !request.position_token.empty());
  reply.position = std::move(bytes);
  reply.appends = appends;
  reply.token.assign(position.encoded.token.begin(), position.encoded.token.end());
  positions_.add(request.bucket, std::move(position), runner_.now());
}

void Service::on_client(port::ClientToken client, port::FeedRequest request) {
  const auto refuse = [this, client](const Error& error) { runner_.out().answer(client, port::Failure{error}); };
  // Without logins, the name of a consumer is all that tells one team from another.
  Poll poll{.account = {.name = request.requester ? request.requester->name : "consumer " + request.consumer},
            .options = options_of(request),
            .deadline = runner_.now() + request.timeout.value_or(poll_timeout),
            .client = client};
  if (auto admitted = admit(request, poll.account); !admitted) return refuse(admitted.error());
  auto found = position_of(request);
  if (!found) return refuse(found.error());
  if (!*found) return runner_.out().answer(client, port::FeedReply{.more = true, .appends = true});
  const auto position = std::make_shared<Position>(**std::move(found));
  auto latest = ConflictRules::latest_buckets(runner_.ring().policy());
  if (position->rules.digest_of(latest) != position->rules.digest)
    return refuse(expired("a bucket resolves conflicts differently now"));

  const WallTime now = runner_.view().time.earliest;
  const Instant not_before = runner_.now() + pause_for(*position, now);
  const std::uint64_t delivered_ms = is_start(request) ? now.unix_ms : position->delivered_ms;
  request.position = {};
  if (!request.consumer.empty()) poll.on_idle = confirm(request, *position, delivered_ms);
  const std::size_t count = position->partitions.size();
  poll.partitions.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    const std::size_t index = (position->first + i) % count;
    poll.partitions.emplace_back(position->share.partition(index), std::move(position->partitions[index]));
  }
  poll.reply = [=, this, latest = std::move(latest), request = std::move(request)](Result<Batch> batch) {
    auto reply = batch ? take_batch(*std::move(batch), *position) : std::unexpected(batch.error());
    if (!reply) return refuse(reply.error());
    if (request.from_now && reply->more) return refuse({ErrorCode::timed_out, "too few replicas answered in time"});
    position->rules.digest = position->rules.digest_of(latest);  // the next request notices a change meanwhile
    set_position(*reply, std::move(*position), request);
    runner_.out().answer(client, *std::move(reply));
  };
  polls_.start(std::move(poll), not_before);
}

void Service::on_site(ClusterId site, wire::SiteChanges request, const sites::Callback<wire::SiteChangesReply>& reply) {
  Poll poll{.account = {.is_site = true, .name = to_string(site)},
            .options = {.filter = request.filter, .receipts = true, .all_deletes = true},
            .deadline = runner_.now() + std::min(request.wait, poll_timeout)};
  const auto admitted = ring::check_upgraded(runner_.ring().policy(), ring::Feature::change_feed).and_then([&] {
    return polls_.admit(poll.account);
  });
  if (!admitted) return reply(std::unexpected(admitted.error()));
  if (request.bytes_max != 0) poll.options.bytes_max = std::min(request.bytes_max, poll.options.bytes_max);
  std::vector<bool> is_named(runner_.ring().partitions());
  for (const auto& [partition, bytes] : request.partitions) {
    if (partition.value >= is_named.size() || is_named[partition.value])
      return reply(fail(ErrorCode::malformed, "a request for changes names a partition twice, or an unknown one"));
    is_named[partition.value] = true;
    Result<Position> position = Position{{WatchPosition{}}};
    if (!bytes.empty()) position = codec_of(partition).decode(bytes, known_baselines(runner_.view()));
    if (!position && position.error().code == ErrorCode::not_ready) return reply(std::unexpected(position.error()));
    poll.partitions.emplace_back(partition, position ? position->partitions.front() : WatchPosition{});
    if (!position) poll.partitions.back().error = expired("its position is of another cluster");
  }
  poll.reply = [this, site, reply, request = std::move(request)](Result<Batch> batch) {
    if (!batch) return reply(std::unexpected(batch.error()));
    wire::SiteChangesReply news = reply_to_site(*std::move(batch), request);
    news.has_kept_deletes = !local_.progress().was_suspended(site);
    reply(std::move(news));
  };
  polls_.start(std::move(poll), runner_.now());
}

wire::SiteChangesReply Service::reply_to_site(Batch batch, const wire::SiteChanges& request) const {
  wire::SiteChangesReply reply{.time_ms = batch.time_ms, .epoch = batch.epoch, .version_max = batch.version_max};
  // Replicas that do not know the time yet have probably just started.
  reply.running_since_ms = std::min(batch.running_since_ms, runner_.view().time.earliest.unix_ms);
  for (std::size_t i = 0; i < batch.partitions.size(); ++i) {
    PartitionPass& pass = batch.partitions[i];
    wire::PartitionChanges news{.partition = pass.id,
                                .error = pass.error,
                                .first_pass = pass.was_first_pass,
                                .reached = pass.position.reached,
                                .behind = !pass.is_current()};
    if ((pass.has_advanced || (pass.was_searched && pass.is_current())) && !pass.error) {
      pass.position.is_behind = news.behind;
      news.position = codec_of(pass.id).encode(Position{{std::move(pass.position)}});
      if (news.position == request.partitions[i].position) news.position.clear();
      for (port::KeyState& state : pass.changes)
        news.changes.push_back({std::move(state.key.bytes), state.deleted, std::move(state.values),
                                std::move(state.deadlines), state.version, state.type, std::move(state.receipts)});
    }
    if (news.behind || !news.position.empty() || !news.changes.empty()) reply.partitions.push_back(std::move(news));
  }
  return reply;
}

void Service::poll() {
  // The gateway checks the permission again when a request ends.
  if (const ring::Policy& policy = runner_.ring().policy(); users_ != policy.users)
    for (const ring::User& user : std::exchange(users_, policy.users))
      if (const ring::User* now = policy.find(user.name); now == nullptr || now->grants != user.grants)
        polls_.end_soon({.name = user.name});
  names_.poll();
  polls_.poll();
  positions_.evict(runner_.now());
}

void Service::on_stop() { polls_.fail_all({ErrorCode::not_ready, "this node is stopping; ask another node"}); }

std::function<Result<>(std::uint64_t)> Service::confirm(const port::FeedRequest& request, const Position& position,
                                                        std::uint64_t delivered_ms) {
  const auto confirmations = std::make_shared<std::vector<wire::Confirmation>>();
  confirmations->reserve(position.partitions.size());
  for (std::size_t i = 0; i < position.partitions.size(); ++i)
    confirmations->push_back({position.share.partition(i), position.partitions[i].covered});
  auto confirm_at = [this, request, confirmations](std::uint64_t time_ms) -> Result<> {
    if (auto allowed = check_consumer(request); !allowed) return allowed;
    for (wire::Confirmation& confirmation : *confirmations) confirmation.delivered_ms = time_ms;
    const bool has_buckets = !runner_.ring().policy().sites.find_consumer(request.consumer)->buckets.empty();
    const Confirmer reader{request.consumer, has_buckets ? std::optional(request.bucket) : std::nullopt, request.share};
    if (unsent_.insert_or_assign(reader, confirmations).second) send_confirmations(reader);
    return {};
  };
  const auto confirmed = confirm_at(delivered_ms);
  ensure(confirmed.has_value(), "the consumer of an admitted request has been checked");
  return confirm_at;
}

void Service::send_confirmations(const Confirmer& reader) {
  const auto confirmations = std::exchange(unsent_.at(reader), nullptr);
  if (!confirmations) {
    unsent_.erase(reader);
    return;
  }
  local_.confirm(reader.consumer, *confirmations, reader.bucket);
  runner_.after(confirm_interval, [this, reader] { send_confirmations(reader); });
}

}  // namespace starling::feed
