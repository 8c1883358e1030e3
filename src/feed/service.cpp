#include "feed/service.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "feed/name_round.hpp"
#include "feed/reader.hpp"

namespace starling::feed {

namespace {

constexpr std::size_t polls_max = 256;
constexpr Duration poll_timeout = 30s;
/// A search visits every partition, so a reader that has caught up lets writes gather for this long.
constexpr Duration search_interval = 50ms;
/// An idle reader searches this often. It thus follows ring changes, and passes the writes that do not wake it.
constexpr Duration idle_search_interval = 2s;
constexpr Duration confirm_interval = 1s;

ReadOptions options_of(const port::FeedRequest& request) {
  // A reader without a position has an empty copy, so it needs no deletes of an earlier attempt.
  const Start start = request.from_now ? Start::skip : request.position.empty() ? Start::deliver : Start::open;
  ReadOptions options{.start = start, .names_only = request.names_only};
  if (request.bucket != port::every_bucket) options.filter = {.only_listed = true, .buckets = {request.bucket}};
  if (request.limit != 0) options.changes_max = std::min(request.limit, options.changes_max);
  return options;
}

/// Returns whether a reply would tell the reader nothing that it waits for.
bool is_idle(const PartitionPass& pass) {
  return pass.changes.empty() && pass.is_current() && !pass.was_first_pass && !pass.position.is_behind;
}

/// Moves the batch into a reply, and `position` behind it. A partition that fails does not hold up the changes of the
/// others, unless its position has expired.
Result<port::FeedReply> take_batch(Batch batch, Position& position) {
  port::FeedReply reply;
  std::optional<Error> error;
  const auto was_passed_over = [](const PartitionPass& pass) {
    return !pass.has_advanced && !pass.was_new && !pass.error;
  };
  if (const auto next = std::ranges::find_if(batch.partitions, was_passed_over); next != batch.partitions.end())
    position.first = next->id.value;
  for (PartitionPass& pass : batch.partitions) {
    if (pass.error && pass.error->code == ErrorCode::position_expired) return std::unexpected(*pass.error);
    if (pass.error) error = pass.error;
    reply.more |= !pass.is_current();
    pass.position.is_behind = !pass.is_current();
    position.partitions[pass.id.value] = std::move(pass.position);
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

/// A request that waits for changes.
struct Service::Poll {
  ReadOptions options;
  Instant deadline;
  std::vector<PartitionPass> partitions{};  ///< for the next read
  sites::Callback<Batch> reply{};
  std::function<void(std::uint64_t time_ms)> on_idle{};  ///< the reader's own position still had all writes then
};

Service::Service(sites::LocalSite& local, const Secret& secret, std::function<std::uint64_t()> highest_round)
    : local_(local), secret_(secret) {
  serve_names(local_, std::move(highest_round));
  local_.serve_sites<wire::SiteChanges>([this](const sites::Caller& caller, wire::SiteChanges request,
                                               const sites::Callback<wire::SiteChangesReply>& reply) {
    on_site(caller.site, std::move(request), reply);
  });
}

Result<> Service::admit() const {
  if (polls_.size() < polls_max) return ring::check_upgraded(runner_.ring().policy(), ring::Feature::change_feed);
  return fail(ErrorCode::overloaded,
              fmt::format("this node serves {} requests of the feed already: ask another node", polls_max));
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
  if (consumer->paused)
    return fail(ErrorCode::denied, fmt::format("the consumer {0} is suspended: run 'kvcli link resume {0}'", name));
  return {};
}

Bytes Service::scope_of(BytesView bucket) const {
  return fmt::format("{} bucket {}", runner_.ring().cluster().value, bucket);
}

Bytes Service::scope_of(PartitionId partition) const {
  return fmt::format("{} partition {}", runner_.ring().cluster().value, partition.value);
}

Result<Position> Service::position_of(const port::FeedRequest& request) const {
  if (auto admitted = admit(); !admitted) return std::unexpected(admitted.error());
  if (auto known = check_consumer(request); !known) return std::unexpected(known.error());
  if (request.position.empty()) return Position{std::vector<WatchPosition>(runner_.ring().partitions())};
  return decode(request.position, scope_of(request.bucket), secret_, known_baselines(runner_.view()));
}

void Service::on_client(port::ClientToken client, port::FeedRequest request) {
  const auto refuse = [this, client](const Error& error) { runner_.out().answer(client, port::Failure{error}); };
  auto decoded = position_of(request);
  if (!decoded) return refuse(decoded.error());
  const auto position = std::make_shared<Position>(*std::move(decoded));
  const std::uint32_t partitions = runner_.ring().partitions();
  ensure(position->partitions.size() == partitions, "a cluster keeps its number of partitions");
  auto latest = ConflictRules::latest_buckets(runner_.ring().policy());
  if (position->rules.digest_of(latest) != position->rules.digest)
    return refuse(expired("a bucket resolves conflicts differently now"));

  const WallTime now = runner_.view().time.earliest;
  Poll poll{options_of(request), runner_.now() + request.timeout.value_or(poll_timeout)};
  for (std::uint32_t i = 0; i < partitions; ++i) {
    const PartitionId partition{static_cast<std::uint16_t>((position->first + i) % partitions)};
    poll.partitions.emplace_back(partition, position->partitions[partition.value]);
  }
  if (!request.consumer.empty()) {
    confirm(request.consumer, *position, request.position.empty() ? now.unix_ms : position->delivered_ms);
    poll.on_idle = [this, position, name = request.consumer](std::uint64_t time_ms) {
      confirm(name, *position, time_ms);
    };
  }
  poll.reply = [=, this, latest = std::move(latest), bucket = request.bucket,
                from_now = request.from_now](Result<Batch> batch) {
    auto reply = batch ? take_batch(*std::move(batch), *position) : std::unexpected(batch.error());
    if (!reply) return refuse(reply.error());
    if (from_now && reply->more) return refuse({ErrorCode::timed_out, "too few replicas answered in time"});
    position->rules.digest = position->rules.digest_of(latest);  // the next request notices a change meanwhile
    reply->position = encode(*position, scope_of(bucket), secret_);
    runner_.out().answer(client, *std::move(reply));
  };
  start(std::move(poll), pause_for(*position, now));
}

void Service::on_site(ClusterId site, wire::SiteChanges request, const sites::Callback<wire::SiteChangesReply>& reply) {
  if (auto admitted = admit(); !admitted) return reply(std::unexpected(admitted.error()));
  Poll poll{{.filter = request.filter, .receipts = true, .all_deletes = true},
            runner_.now() + std::min(request.wait, poll_timeout)};
  if (request.bytes_max != 0) poll.options.bytes_max = std::min(request.bytes_max, poll.options.bytes_max);
  std::vector<bool> is_named(runner_.ring().partitions());
  for (const auto& [partition, bytes] : request.partitions) {
    if (partition.value >= is_named.size() || is_named[partition.value])
      return reply(fail(ErrorCode::malformed, "a request for changes names a partition twice, or an unknown one"));
    is_named[partition.value] = true;
    Result<Position> position = Position{{WatchPosition{}}};
    if (!bytes.empty()) position = decode(bytes, scope_of(partition), secret_, known_baselines(runner_.view()));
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
  start(std::move(poll), {});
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
    if (pass.has_advanced && !pass.error) {
      pass.position.is_behind = news.behind;
      news.position = encode(Position{{std::move(pass.position)}}, scope_of(pass.id), secret_);
      if (news.position == request.partitions[i].position) news.position.clear();
      for (port::KeyState& state : pass.changes)
        news.changes.push_back({std::move(state.key.bytes), state.deleted, std::move(state.values),
                                std::move(state.deadlines), state.version, state.type, std::move(state.receipts)});
    }
    if (news.behind || !news.position.empty() || !news.changes.empty()) reply.partitions.push_back(std::move(news));
  }
  return reply;
}

void Service::start(Poll poll, Duration delay) {
  polls_.emplace(++last_poll_, std::make_shared<Poll>(std::move(poll)));
  runner_.after(delay, [this, number = last_poll_] { read(number); });
}

void Service::read(std::uint64_t number) {
  if (!polls_.contains(number)) return;
  Poll& poll = *polls_.at(number);
  read_changes(runner_, std::exchange(poll.partitions, {}), poll.options,
               [this, number, began = runner_.now()](Batch batch) { on_batch(number, std::move(batch), began); });
}

void Service::on_batch(std::uint64_t number, Batch batch, Instant began) {
  if (!polls_.contains(number)) return;
  const std::shared_ptr<Poll> poll = polls_.at(number);
  const bool has_news = !std::ranges::all_of(batch.partitions, is_idle);
  if (!has_news && poll->on_idle) poll->on_idle(batch.time_ms);
  if (has_news || std::max(runner_.now(), began + search_interval) >= poll->deadline) {
    polls_.erase(number);
    return poll->reply(std::move(batch));
  }
  for (PartitionPass& pass : batch.partitions) poll->partitions.emplace_back(pass.id, std::move(pass.position));
  // A majority of each partition has answered, so the next done write changes one of the stamps.
  const auto read_again = [this, number, began] {
    runner_.after(std::max(began + search_interval - runner_.now(), Duration()), [this, number] { read(number); });
  };
  local_.await_write(batch.stamps, std::min(poll->deadline - runner_.now(), idle_search_interval), read_again,
                     poll->options.filter.registers_only);
}

void Service::on_stop() {
  for (const auto& [number, poll] : std::exchange(polls_, {}))
    poll->reply(fail(ErrorCode::not_ready, "this node is stopping; ask another node"));
}

void Service::confirm(const std::string& consumer, const Position& position, std::uint64_t delivered_ms) {
  std::vector<wire::Confirmation> confirmations;
  for (std::size_t i = 0; i < position.partitions.size(); ++i)
    confirmations.push_back({PartitionId{static_cast<std::uint16_t>(i)}, position.partitions[i].covered, delivered_ms});
  const bool is_first = unsent_.insert_or_assign(consumer, std::move(confirmations)).second;
  if (is_first) send_confirmations(consumer);
}

void Service::send_confirmations(const std::string& consumer) {
  const auto confirmations = std::exchange(unsent_.at(consumer), {});
  if (confirmations.empty()) {
    unsent_.erase(consumer);
    return;
  }
  local_.confirm(consumer, confirmations);
  runner_.after(confirm_interval, [this, consumer] { send_confirmations(consumer); });
}

}  // namespace starling::feed
