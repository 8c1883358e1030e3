#include "sim/workloads/feed_reader.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/world/rings.hpp"

namespace starling::sim {

namespace {

constexpr const char* feed_rule = "change feed";

using ScannedKeys = std::map<ring::Key, port::ScanReply::Item>;

ring::Key scanned_key(const port::ScanReply::Item& item) {
  const auto [bucket, name] = ring::split_names(item.key);
  if (item.collection.empty())
    return (item.version == 0 ? ring::Key::make : ring::Key::make_atomic)(bucket, name).value();
  const ring::Key key = ring::Key::make_item(bucket, item.collection, name).value();
  return item.version == 0 ? key : key.atomic_item();
}

std::optional<ScannedKeys> scan_all_kinds(World& world, HostIndex host) {
  ScannedKeys keys;
  for (port::ScanRequest scan : {port::ScanRequest{}, {.atomic = true}, {.items = true}}) {
    scan.bucket = port::every_bucket;
    scan.r = {QuorumLevel::Kind::quorum};
    do {
      const auto reply = world.ask(host, scan);
      const auto* page = reply ? std::get_if<port::ScanReply>(&*reply) : nullptr;
      if (page == nullptr) return std::nullopt;
      for (const port::ScanReply::Item& item : page->items) keys[scanned_key(item)] = item;
      scan.cursor = page->cursor;
    } while (!scan.cursor.empty());
  }
  return keys;
}

/// The feed tells of an expiry only once the value is removed, so a reader applies the deadlines itself.
std::set<BytesView> unexpired_values(const auto& state, WallTime now) {
  std::set<BytesView> values;
  for (std::size_t i = 0; i < state.values.size(); ++i)
    if (state.deadlines.empty() || state.deadlines[i] == 0 || state.deadlines[i] > now.unix_ms)
      values.insert(state.values[i]);
  return values;
}

/// Returns the latest time that wrong clocks may have shown without being outvoted.
WallTime latest_shown(WallTime now, const Clocks& clocks) {
  Duration error{};
  for (const Clocks::Fault& fault : clocks.faults)
    if (fault.kind == Exemption::wrong_clocks) error = std::max(error, fault.error);
  return {now.unix_ms + error / 1ms};
}

bool has_consumer(World& world, const std::string& name) {
  for (HostIndex host = 0; host < world.hosts(); ++host)
    if (world.host(host).ready() && world.host(host).policy()->sites.find_consumer(name) != nullptr) return true;
  return false;
}

/// The notice of a suspension follows its ring by up to a second.
bool has_suspended(World& world) {
  for (HostIndex index = 0; index < world.hosts(); ++index) {
    const Host& host = world.host(index);
    if (host.noticed(port::NoticeKind::link_suspended) > 0) return true;
    if (host.ready() && std::ranges::any_of(host.policy()->sites.consumers, &ring::Consumer::suspended)) return true;
  }
  return false;
}

}  // namespace

void FeedReader::start(Instant until) {
  request.limit = random_.chance(1, 2) ? 0 : static_cast<std::uint32_t>(1 + random_.below(20));
  keep_reading(until);
}

void FeedReader::keep_reading(Instant until) {
  const Duration pause = 1ms * static_cast<int>(random_.below(random_.chance(1, 30) ? 10'000 : 500));
  world_.agenda().after(pause, [this, until] {
    if (world_.now() >= until || is_verifying_) return;
    request.timeout = 1ms * static_cast<int>(1 + random_.below(3000));
    if (token_.empty() || random_.chance(1, 5)) host_ = random_.below(world_.hosts());
    world_.host(host_).ask(next_request(), [this, until](const auto& reply) {
      if (is_verifying_) return;
      apply(reply, !random_.chance(1, 10));
      keep_reading(until);
    });
  });
}

bool FeedReader::poll(HostIndex host, bool saves_position) {
  request.timeout = 1ms;
  return apply(world_.ask(host, next_request()), saves_position);
}

port::FeedRequest FeedReader::next_request() {
  port::FeedRequest next = request;
  next.position_token = std::exchange(token_, {});
  if (!next.position_token.empty()) next.position.clear();
  position_bytes += next.position.size() + next.position_token.size();
  return next;
}

void FeedReader::on_failure(const Error& error) {
  last_error = error;
  if (error.code == ErrorCode::invalid && !error.message.contains("has no consumer")) report(error.message);
  if (error.code != ErrorCode::position_expired) return;
  restarts += error.message;
  request.position.clear();
  if (!request.consumer.empty() && error.message.contains("reaped") && !has_suspended(world_) &&
      world_.losses().empty())
    report("the position of a consumer has expired: " + error.message);
}

bool FeedReader::apply(const std::optional<port::ClientReply>& reply, bool saves_position) {
  if (!reply) return false;
  if (const auto* failure = std::get_if<port::Failure>(&*reply)) {
    on_failure(failure->error);
    return false;
  }
  const auto& batch = std::get<port::FeedReply>(*reply);
  if (request.limit != 0 && batch.changes.size() > request.limit) report("a batch exceeds its limit");
  if (request.position.empty()) {
    copy.clear();
    unsaved_.clear();
  }
  std::set<ring::Key> keys;
  for (const port::KeyState& change : batch.changes) {
    if (!keys.insert(change.key).second) report("a batch has a key twice");
    copy[change.key] = change;
    if (change.deleted) copy.erase(change.key);
    unsaved_.erase(change.key);
  }
  delivered += keys.size();
  position_bytes += batch.position.size() + batch.token.size();
  if (saves_position)
    request.position = batch.appends ? request.position + batch.position : batch.position;
  else
    unsaved_.merge(keys);
  if (saves_position && uses_tokens) token_ = batch.token;
  request.from_now = false;
  return !batch.more;
}

std::string FeedReader::compare(HostIndex host, const Clocks& clocks) {
  auto stored = scan_all_kinds(world_, host);
  const auto info = world_.ask(host, port::InfoRequest{});
  const auto ring = ring_of(world_);
  if (!stored || !info || !ring) return "the cluster cannot be scanned";
  const WallTime now = std::get<port::InfoReply>(*info).time;
  for (const auto& [key, state] : copy) stored->try_emplace(key);
  for (const auto& [key, item] : *stored) {
    const bool is_own = (request.bucket == port::every_bucket || key.bucket() == request.bucket) &&
                        ring->partition_of(key.token).value % request.share.workers == request.share.worker;
    if (!is_own && copy.contains(key)) return fmt::format("the copy has {}, which is not for this reader", key.key());
    if (!is_own) continue;
    // A position cannot tell of the loss of a write that was delivered after it.
    if (unsaved_.contains(key) && !world_.losses().empty()) continue;
    const port::KeyState state = copy.contains(key) ? copy.at(key) : port::KeyState{};
    const std::set<BytesView> copied = unexpired_values(state, now), found = unexpired_values(item, now);
    if (copied != found && std::ranges::includes(found, copied) &&
        std::ranges::includes(copied, unexpired_values(item, latest_shown(now, clocks))))
      verdict_.coverage.excuse(feed_rule, Exemption::wrong_clocks);
    else if (copied != found || (!found.empty() && state.version != item.version))
      return fmt::format("the copy of {}/{}/{} differs: it has {} values and version {}, the cluster {} and {}",
                         key.bucket(), key.collection(), key.key(), copied.size(), state.version, found.size(),
                         item.version);
  }
  return {};
}

void FeedReader::verify(Duration within, const Clocks& clocks) {
  constexpr Duration missing_replica_timeout = 35s;  // only then does a position with its writes expire
  is_verifying_ = true;
  const auto ring = ring_of(world_);
  if (!ring || !allows(world_, request.share.workers > 1 ? ring::Feature::feed_segments : ring::Feature::change_feed))
    return;
  if (!has_consumer(world_, request.consumer)) request.consumer.clear();
  request.limit = 0;
  std::string fault = "no member is ready";
  for (const Instant end = world_.now() + within + missing_replica_timeout; !fault.empty() && world_.now() < end;) {
    const HostIndex host = random_.below(world_.hosts());
    if (world_.host(host).ready() && ring->find(world_.host(host).id()) != nullptr)
      fault =
          poll(host) ? compare(host, clocks) : "the reader does not catch up: " + last_error.value_or(Error{}).message;
    world_.start_all();  // a node stops if a read finds damage
    world_.run_for(100ms);
  }
  verdict_.coverage.judge(feed_rule);
  if (!fault.empty()) report(fault);
}

void FeedReader::report(const std::string& fault) { verdict_.report(feed_rule, 0, fault); }

FeedReaders::FeedReaders(World& world, std::uint64_t seed, Verdict& verdict) : world_(world), random_(~seed * 191) {
  if (random_.chance(3, 4)) consumer_ = {.kind = ring::SitesChange::Kind::add_consumer, .name = "index"};
  if (consumer_ && random_.chance(1, 2)) consumer_->buckets = {""};
  const auto workers = static_cast<std::uint32_t>(
      consumer_ ? 1 + random_.below(std::min(3U, world.config().node.partitions.value_or(3))) : 1);
  for (std::uint32_t worker = 0; worker < workers; ++worker) {
    FeedReader& reader = readers_.emplace_back(world, seed + (std::uint64_t{worker} << 32), verdict);
    reader.uses_tokens = random_.chance(2, 3);
    reader.request.share = {worker, workers};
    if (consumer_) reader.request.consumer = consumer_->name;
    if (consumer_ && !consumer_->buckets.empty()) reader.request.bucket = *consumer_->buckets.begin();
  }
}

void FeedReaders::start(Instant until) {
  if (consumer_) keep_adding(until);
  for (FeedReader& reader : readers_) reader.start(until);
}

void FeedReaders::keep_adding(Instant until) {
  world_.agenda().after(1ms * static_cast<int>(random_.below(2000)), [this, until] {
    if (world_.now() >= until || !consumer_) return;
    world_.host(random_.below(world_.hosts()))
        .ask(port::PolicyRequest{ring::policy_change(*consumer_)}, [this, until](const auto&) { keep_adding(until); });
  });
}

void FeedReaders::verify(Duration within, const Clocks& clocks) {
  for (FeedReader& reader : readers_) reader.verify(within, clocks);
  if (!std::exchange(consumer_, std::nullopt)) return;
  const ring::SitesChange removal{
      .kind = ring::SitesChange::Kind::remove, .name = "index", .scope = ring::SitesChange::Scope::reader};
  for (const Instant end = world_.now() + within; world_.now() < end && has_consumer(world_, removal.name);) {
    world_.ask(random_.below(world_.hosts()), port::PolicyRequest{ring::policy_change(removal)});
    world_.run_for(100ms);
  }
  for (FeedReader& reader : readers_) reader.request.consumer.clear();
}

}  // namespace starling::sim
