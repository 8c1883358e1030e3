#include "coordinator/coordinator.hpp"

#include <algorithm>
#include <utility>

#include "base/request_name.hpp"
#include "causal/attempts.hpp"
#include "causal/visibility.hpp"
#include "coordinator/levels.hpp"
#include "coordinator/state.hpp"
#include "port/complete_read.hpp"
#include "port/every_bucket.hpp"
#include "port/hints.hpp"

namespace starling::coordinator {

namespace {

std::size_t bytes_of(const port::PutRequest& request) {
  return request.key.bytes.size() + request.value.size() + (request.context ? request.context->size() : 0);
}

std::span<const storage::KeptHint> hints_of(const storage::Answer& answer) {
  if (const auto* put = std::get_if<storage::PutAnswer>(&answer)) return put->hints;
  if (const auto* kept = std::get_if<storage::HintsAnswer>(&answer)) return kept->hints;
  return {};
}

std::uint32_t list_size(const ring::Ring& ring, PartitionId partition) {
  return static_cast<std::uint32_t>(ring.preference_list(partition).size());
}

std::uint32_t conflict_flags(const port::PutRequest& request, const ring::BucketDefaults& defaults) {
  if (request.tombstone) return 0;
  if (request.replace.value_or(defaults.replace)) return causal::overwrite_flag;
  return defaults.replace ? causal::keep_flag : 0;
}

Error age_without_id() { return {ErrorCode::invalid, "retry_age_ms needs the request_id of the first attempt"}; }

/// Why a forwarded write cannot even begin here. The sender's partition and ours must be of one version.
Result<ring::Key> check(const wire::ForwardWrite& request, const ring::Ring& ring, NodeId self) {
  if (request.partition.value >= ring.partitions() || request.epoch != ring.version(request.partition) ||
      !ring.owns(self, request.partition))
    return fail(ErrorCode::stale_ring, "this node is not a replica of that partition in its ring");
  auto key = ring::Key::from_bytes(request.key);
  if (!key) return key;
  if (ring.partition_of(key->token) != request.partition)
    return fail(ErrorCode::malformed, "a write for a key of another partition");
  if (auto w = resolve(request.w, {}, list_size(ring, request.partition)); !w)
    return std::unexpected(std::move(w.error()));
  return key;
}

}  // namespace

Coordinator::Coordinator(Config config, NodeId self, Secret secret, Random random)
    : state_(std::make_unique<State>(config, self, secret, random)) {}
Coordinator::~Coordinator() = default;
Coordinator::Coordinator(Coordinator&&) noexcept = default;
Coordinator& Coordinator::operator=(Coordinator&&) noexcept = default;

void Coordinator::on_client(port::ClientToken client, port::GetRequest&& request, const View& view, port::Outbox& out) {
  const auto bytes = request.key.bytes.size();
  const auto deadline = state_->admit(client, bytes, request.timeout, view.now, out);
  if (!deadline) return;
  if (request.hidden) request.for_write.emplace();  // only uploads read hidden values
  const auto standard = request.for_write
                            ? level_for_write(request.key, *request.for_write, state_->config, view, state_->self)
                            : defaults_for(request.key, view).r;
  const auto r = level_or(request.r, standard);
  using enum GetRequest::Reply;
  const auto reply = request.hidden ? stored_values : request.trace ? traced_values : values;
  const auto make = [&] { return Request(std::in_place_type<GetRequest>, client, std::move(request.key), r, reply); };
  state_->requests.start_made(make, bytes, *deadline, view, out, request.trace);
}

void Coordinator::on_client(port::ClientToken client, port::PutRequest&& request, WallTime wall, const View& view,
                            port::Outbox& out) {
  const auto bytes = bytes_of(request);
  const auto deadline = state_->admit(client, bytes, request.timeout, view.now, out);
  if (!deadline) return;
  const auto partition = view.ring.partition_of(request.key.token);
  if (request.retry_age_ms && request.request_id == 0) return refuse(client, age_without_id(), out);
  const ring::BucketDefaults defaults = defaults_for(request.key, view);
  const std::uint32_t flags = conflict_flags(request, defaults);
  const std::uint64_t ttl_ms = request.tombstone || request.expires != 0 ? 0 : request.ttl_ms.value_or(defaults.ttl_ms);
  if (flags != 0 || ttl_ms != 0 || request.expires != 0)
    if (auto allowed = check_new_features(view, ttl_ms); !allowed) return refuse(client, allowed.error(), out);
  request.w = level_or(request.w, defaults.w);
  auto w = level_of(request.w, state_->config.write);
  if (auto possible = resolve(request.w, state_->config.write, list_size(view.ring, partition)); !possible)
    return refuse(client, std::move(possible.error()), out);

  Write write{.key = std::move(request.key),
              .partition = partition,
              .tombstone = request.tombstone,
              .value = std::move(request.value),
              .context = std::move(request.context).value_or(Bytes{}),
              .w = w,
              .client_request = request.request_id,
              .hlc = state_->clock.tick(wall),
              .sloppy = request.sloppy,
              .flags = flags,
              .expires = request.expires,
              .retry_age_ms = request.retry_age_ms,
              .delay_ms = request.delay_ms,
              .ttl_used_ms = request.age_by_clocks ? 0 : request.retry_age_ms.value_or(0)};
  if (request.rereads && !write.tombstone && names_single_write(write.client_request))
    write.flags |= causal::reread_flag;
  state_->compress_new(write, write.key, request.compress, view);
  const auto start = [&](Request&& begun) {
    state_->requests.start(std::move(begun), bytes, *deadline, view, out, request.trace);
  };
  if (request.only_repeats) {
    const auto r = level_before_update(write, state_->config, view, state_->self);
    start(InformedWrite(client, RepeatOnly{}, r, std::move(write)));
  } else if (write.tombstone && write.context.empty()) {
    const auto r = level_before_delete(write, state_->config, view, state_->self);
    start(InformedWrite(client, Deletion{}, r, std::move(write)));
  } else if (flags == causal::overwrite_flag) {
    write.hlc = HybridClock::bounded(write.hlc, view.time);
    const auto r = level_before_update(write, state_->config, view, state_->self);
    start(InformedWrite(client, Overwrite{}, r, std::move(write), ttl_ms));
  } else if (ttl_ms != 0 || (write.retry_age_ms && !write.tombstone)) {  // a delete with a context is idempotent
    const auto r = write.retry_age_ms ? level_before_retry(write, view, state_->self) : port::QuorumLevel{};
    start(InformedWrite(client, PlainPut{}, r, std::move(write), ttl_ms));
  } else {
    const auto make = [&] { return state_->requests.write_request(client, std::move(write), view); };
    state_->requests.start_made(make, bytes, *deadline, view, out, request.trace);
  }
}

void Coordinator::on_client(port::ClientToken client, port::TouchRequest request, const View& view, port::Outbox& out) {
  const auto bytes = request.key.bytes.size();
  const auto deadline = state_->admit(client, bytes, request.timeout, view.now, out);
  if (!deadline) return;
  if (auto allowed = check_new_features(view, request.ttl_ms); !allowed) return refuse(client, allowed.error(), out);
  Write write{.key = request.key,
              .partition = view.ring.partition_of(request.key.token),
              .w = level_of(level_or(request.w, defaults_for(request.key, view).w), state_->config.write),
              .client_request = request.request_id,
              .hlc = HybridClock::bounded(0, view.time),
              .flags = causal::touch_flag,
              .retry_age_ms = request.retry_age_ms,
              .delay_ms = request.delay_ms,
              .ttl_used_ms = request.retry_age_ms.value_or(0)};
  if (auto possible = resolve(write.w, {}, list_size(view.ring, write.partition)); !possible)
    return refuse(client, std::move(possible.error()), out);
  if (request.retry_age_ms && request.request_id == 0) return refuse(client, age_without_id(), out);
  // Any other id may be reused with another TTL, so that touch simply runs again.
  if (!names_single_write(write.client_request)) write.client_request = 0;
  const auto r = level_before_update(write, state_->config, view, state_->self);
  InformedWrite touch(client, Touch{}, r, std::move(write), request.ttl_ms);
  state_->requests.start(std::move(touch), bytes, *deadline, view, out);
}

namespace {

void begin_removal(auto& state, ring::Key key, Intent intent, const View& view, port::Outbox& out) {
  const auto partition = view.ring.partition_of(key.token);
  Write write{.key = std::move(key),
              .partition = partition,
              .tombstone = true,
              .w = {port::QuorumLevel::Kind::quorum},
              .hlc = HybridClock::bounded(0, view.time)};
  if (std::holds_alternative<Expiry>(intent)) write.flags = causal::expiry_flag;
  const auto r = level_before_expiry(write, view, state.self);
  ++state.removals.in_flight;
  InformedWrite removal(&state.removals, std::move(intent), r, std::move(write));
  state.requests.start(std::move(removal), 0, view.now + state.config.timeout, view, out);
}

}  // namespace

void Coordinator::remove_expired(ring::Key key, ExpiryBound bound, const View& view, port::Outbox& out) {
  const Expiry expiry{bound(view, key, nullptr, nullptr), bound};
  begin_removal(*state_, std::move(key), expiry, view, out);
}

void Coordinator::remove_overwritten(ring::Key key, const View& view, port::Outbox& out) {
  begin_removal(*state_, std::move(key), Erasure{}, view, out);
}

const Removals& Coordinator::removals() const { return state_->removals; }

void Coordinator::on_client(port::ClientToken client, port::ScanRequest request, const View& view, port::Outbox& out) {
  const auto deadline = state_->admit(client, 0, request.timeout, view.now, out);
  if (!deadline) return;
  if (auto upgraded =
          request.atomic ? ring::check_upgraded(view.ring.policy(), ring::Feature::atomic_keys) : Result<>{};
      !upgraded)
    return refuse(client, {ErrorCode::unsupported, upgraded.error().message}, out);  // as older releases answer
  if (request.receipts && !view.ring.policy().allows(ring::Feature::receipts))  // 0.4.0 could not restore that backup
    return refuse(client, ring::refusal_of(ring::Feature::receipts), out);
  // A bucket and a prefix that could not begin any key are refused in the words of a key that has them.
  const BytesView bucket = request.bucket == port::every_bucket ? BytesView() : BytesView(request.bucket);
  auto key = ring::Key::make(bucket, request.prefix.empty() ? BytesView("key") : BytesView(request.prefix));
  if (!key) return refuse(client, key.error(), out);
  const ring::Policy& policy = view.ring.policy();
  const ring::BucketDefaults defaults = policy.defaults_of(request.bucket);
  if (request.items && (request.bucket == port::every_bucket ? policy.has_atomic_items() : defaults.atomic_items))
    request.r = at_least_majority(request.r == port::complete_read
                                      ? level_of_backup({}, state_->config, view)
                                      : level_of(level_or(request.r, defaults.r), state_->config.read),
                                  view.ring);
  if (request.collections) {
    if (!policy.allows(ring::Feature::collection_listing))
      return refuse(client, ring::refusal_of(ring::Feature::collection_listing), out);
    request.r = level_or(request.r, defaults.r);
    return state_->requests.start(CollectionsRequest(client, std::move(request)), 0, *deadline, view, out);
  }
  auto start = decode_cursor(request.cursor, view.ring);
  if (!start) return refuse(client, start.error(), out);
  if (request.cursor.empty()) start->partition = view.ring.partition_of(request.first);
  if (start->partition.value >= view.ring.partitions()) return refuse(client, no_such_partition(view.ring), out);
  if (request.r == port::complete_read) request.r = level_of_backup(start->partition, state_->config, view);
  constexpr QuorumLevel of_atomic_keys{QuorumLevel::Kind::quorum};
  request.r = level_or(request.r, request.atomic ? of_atomic_keys : defaults.r);
  ScanRequest scan(client, std::move(request), std::move(*start), state_->requests.step_at(*deadline, view, out));
  state_->requests.start(std::move(scan), 0, *deadline, view, out);
}

void Coordinator::on_client(port::ClientToken client, port::StatesRequest request, const View& view,
                            port::Outbox& out) {
  const auto deadline = state_->admit(client, request.bytes_max, std::nullopt, view.now, out);
  if (!deadline) return;
  StatesRequest read(client, std::move(request), state_->requests.step_at(*deadline, view, out));
  state_->requests.start(std::move(read), 0, *deadline, view, out);
}

void Coordinator::on_client(port::ClientToken client, port::BucketsRequest request, const View& view,
                            port::Outbox& out) {
  if (request.defaults_only) return out.answer(client, port::BucketsReply{view.ring.policy().buckets});
  if (const auto deadline = state_->admit(client, 0, request.timeout, view.now, out))
    state_->requests.start(BucketsRequest(client), 0, *deadline, view, out);
}

void Coordinator::on_forward(NodeId from, wire::ForwardWrite request, const View& view, port::Outbox& out) {
  if (request.ttl <= Duration::zero()) return out.notice(port::NoticeKind::work_expired);
  const ForwardedBy sender{from, request.request};
  auto key = check(request, view.ring, state_->self);
  if (!key) {
    if (key.error().code == ErrorCode::malformed)
      out.notice(port::NoticeKind::message_malformed, port::Severity::warning, from, key.error().message);
    return refuse(sender, std::move(key.error()), out);
  }
  const auto bytes = request.key.size() + request.value.size() + request.context.size() + request.base.size();
  if (auto admitted = state_->requests.admit(bytes, out); !admitted)
    return refuse(sender, std::move(admitted.error()), out);
  const Instant deadline = view.now + std::min(request.ttl, state_->config.timeout_max);
  Write write{.key = std::move(*key),
              .partition = request.partition,
              .tombstone = request.tombstone,
              .value = std::move(request.value),
              .context = std::move(request.context),
              .w = request.w,
              .client_request = request.client_request,
              .hlc = request.hlc,
              .sloppy = request.sloppy,
              .flags = request.flags & (causal::overwrite_flag | causal::keep_flag | causal::touch_flag |
                                        causal::compressed_flag | causal::reread_flag),
              .expires = request.expires,
              .confirm_by = request.confirm_by,
              .base = std::move(request.base),
              .recorded = request.recorded,
              .repeat = request.repeat};
  state_->requests.start(PutRequest(sender, std::move(write)), bytes, deadline, view, out);
}

void Coordinator::on_message(NodeId from, wire::ReadReply&& reply, const View& view, port::Outbox& out) {
  state_->requests.on_message(from, reply, view, out);
}
void Coordinator::on_message(NodeId from, wire::MergeReply&& reply, const View& view, port::Outbox& out) {
  state_->requests.on_message(from, reply, view, out);
}
void Coordinator::on_message(NodeId from, wire::ScanReply reply, const View& view, port::Outbox& out) {
  state_->requests.on_message(from, reply, view, out);
}
void Coordinator::on_message(NodeId from, wire::BucketSizesReply reply, const View& view, port::Outbox& out) {
  state_->requests.on_message(from, reply, view, out);
}
void Coordinator::on_message(NodeId from, wire::AtomicOutcome reply, const View& view, port::Outbox& out) {
  state_->requests.on_message(from, reply, view, out);
}
void Coordinator::on_message(NodeId from, wire::ForwardReply reply, const View& view, port::Outbox& out) {
  state_->requests.on_message(from, reply, view, out);
}

void Coordinator::on_storage(std::uint64_t number, Result<storage::Answer>&& answer, const View& view,
                             port::Outbox& out) {
  // Told here, since the request may have been given up by now, and its hint is kept or not all the same.
  for (const auto& hint : answer ? hints_of(*answer) : std::span<const storage::KeptHint>()) {
    port::tell_of_hint(hint, out);
    if (!hint.kept) state_->unhinted.push_back(hint.target);
  }
  state_->requests.on_storage(number, std::move(answer), view, out);
}
void Coordinator::on_ring(const View& view, port::Outbox& out) {
  state_->watches.read_again({}, view, out);
  state_->requests.on_ring(view, out);
}
void Coordinator::on_timer(std::uint64_t number, const View& view, port::Outbox& out) {
  if (number == ItemWatches::timer) return state_->read_for_watches(view, out);
  state_->requests.on_timer(number, view, out);
}
void Coordinator::on_peer_lost(NodeId peer, const View& view, port::Outbox& out) {
  state_->watches.read_again(peer, view, out);
  state_->requests.on_peer_lost(peer, view, out);
}

void Coordinator::take_over(port::QuorumLevel read, port::QuorumLevel write, Duration timeout) {
  state_->config.read = read;
  state_->config.write = write;
  state_->config.timeout = timeout;
  state_->requests.read_at(read);
}

void Coordinator::confirm_actors() { state_->requests.confirm_actors(); }

void Coordinator::set_disk_full(bool full) { state_->requests.set_disk_full(full); }

std::optional<wire::ActorCheck::Claim> Coordinator::last_acknowledged(NodeId replica, const ring::Ring& ring) const {
  const auto& acks = state_->requests.last_acks();
  const auto found = acks.find(replica);
  if (found == acks.end() || ring.version(found->second.write.partition) != found->second.version) return std::nullopt;
  return found->second.write;
}

std::vector<NodeId> Coordinator::take_unhinted() { return std::exchange(state_->unhinted, {}); }

std::size_t Coordinator::in_flight() const { return state_->requests.size(); }

const CompressionTotals& Coordinator::written() const { return state_->written; }

bool Coordinator::idle() const { return state_->requests.size() + state_->requests.listening() == 0; }

}  // namespace starling::coordinator
