#include "coordinator/coordinator.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "coordinator/hybrid_clock.hpp"
#include "coordinator/in_flight.hpp"
#include "coordinator/peer_object.hpp"
#include "port/every_bucket.hpp"
#include "port/hints.hpp"

namespace starling::coordinator {

namespace {

void refuse(port::ClientToken client, Error error, port::Outbox& out) {
  out.answer(client, port::Failure{std::move(error), {}});
}

Result<Instant> deadline_of(std::optional<Duration> timeout, const Config& config, Instant now) {
  const Duration wait = timeout.value_or(config.timeout);
  if (wait > Duration::zero() && wait <= config.timeout_max) return now + wait;
  return fail(ErrorCode::invalid, fmt::format("timeout_ms is 1 to {}", config.timeout_max / 1ms));
}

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

Error no_such_partition(const ring::Ring& ring) {
  return {ErrorCode::invalid, fmt::format("there are {} partitions", ring.partitions())};
}

/// What standard stands for.
port::QuorumLevel level_of(port::QuorumLevel asked, port::QuorumLevel configured) {
  using Kind = port::QuorumLevel::Kind;
  if (asked.kind != Kind::standard) return asked;
  return configured.kind != Kind::standard ? configured : port::QuorumLevel{Kind::quorum, 0};
}

/// Returns the level of the read that precedes `write`: the default, or the write's own if too few replicas are up.
port::QuorumLevel level_before(const Write& write, const Config& config, const View& view, NodeId self) {
  const auto up = std::ranges::count_if(view.ring.preference_list(write.partition),
                                        [&](NodeId node) { return node == self || view.peers.reachable(node); });
  const auto needed = resolve({}, config.read, list_size(view.ring, write.partition));
  return needed && up < *needed ? write.w : port::QuorumLevel{};
}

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

class Coordinator::State {
 public:
  State(const Config& config_of_node, NodeId self_id, const Secret& secret, Random random)
      : config(config_of_node), self(self_id), requests(config, self_id, secret, random) {}

  /// Admits a client's request and returns its deadline, or refuses it and returns nothing.
  std::optional<Instant> admit(port::ClientToken client, std::size_t bytes, std::optional<Duration> timeout,
                               Instant now, port::Outbox& out) const {
    const auto admitted = requests.admit(bytes, out);
    const auto deadline = admitted ? deadline_of(timeout, config, now) : std::unexpected(admitted.error());
    if (deadline) return *deadline;
    refuse(client, deadline.error(), out);
    return std::nullopt;
  }

  Config config;
  NodeId self;
  HybridClock clock;
  InFlight requests;
  std::vector<NodeId> unhinted;
};

Coordinator::Coordinator(Config config, NodeId self, Secret secret, Random random)
    : state_(std::make_unique<State>(config, self, secret, random)) {}
Coordinator::~Coordinator() = default;
Coordinator::Coordinator(Coordinator&&) noexcept = default;
Coordinator& Coordinator::operator=(Coordinator&&) noexcept = default;

void Coordinator::on_client(port::ClientToken client, port::GetRequest request, const View& view, port::Outbox& out) {
  const auto bytes = request.key.bytes.size();
  const auto deadline = state_->admit(client, bytes, request.timeout, view.now, out);
  if (!deadline) return;
  Read read(std::move(request.key), request.r);
  const auto reply = request.trace ? GetRequest::Reply::traced_values : GetRequest::Reply::values;
  state_->requests.start(GetRequest(client, std::move(read), reply), bytes, *deadline, view, out, request.trace);
}

void Coordinator::on_client(port::ClientToken client, port::PutRequest request, WallTime wall, const View& view,
                            port::Outbox& out) {
  const auto bytes = bytes_of(request);
  const auto deadline = state_->admit(client, bytes, request.timeout, view.now, out);
  if (!deadline) return;
  const auto partition = view.ring.partition_of(request.key.token);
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
              .sloppy = request.sloppy};
  if (!write.tombstone || !write.context.empty()) {
    auto begun = write_request(client, std::move(write), view, state_->requests.issuer());
    return state_->requests.start(std::move(begun), bytes, *deadline, view, out, request.trace);
  }
  Read what_lives(write.key, level_before(write, state_->config, view, state_->self));
  InformedWrite deletion(client, std::move(what_lives), std::move(write));
  state_->requests.start(std::move(deletion), bytes, *deadline, view, out, request.trace);
}

void Coordinator::on_client(port::ClientToken client, port::ScanRequest request, const View& view, port::Outbox& out) {
  const auto deadline = state_->admit(client, 0, request.timeout, view.now, out);
  if (!deadline) return;
  // A bucket and a prefix that could not begin any key are refused in the words of a key that has them.
  const BytesView bucket = request.bucket == port::every_bucket ? BytesView() : BytesView(request.bucket);
  auto key = ring::Key::make(bucket, request.prefix.empty() ? BytesView("any") : BytesView(request.prefix));
  if (!key) return refuse(client, key.error(), out);
  auto start = decode_cursor(request.cursor, view.ring);
  if (!start) return refuse(client, start.error(), out);
  if (request.cursor.empty()) start->partition = view.ring.partition_of(request.first);
  if (start->partition.value >= view.ring.partitions()) return refuse(client, no_such_partition(view.ring), out);
  ScanRequest scan(client, std::move(request), std::move(*start), state_->requests.step_at(*deadline, view, out));
  state_->requests.start(std::move(scan), 0, *deadline, view, out);
}

void Coordinator::on_client(port::ClientToken client, port::BackupScanRequest request, const View& view,
                            port::Outbox& out) {
  const auto deadline = state_->admit(client, 0, request.timeout, view.now, out);
  if (!deadline) return;
  auto start = decode_cursor(request.cursor, view.ring);
  if (!start) return refuse(client, start.error(), out);
  if (request.partition.value >= view.ring.partitions()) return refuse(client, no_such_partition(view.ring), out);
  if (request.cursor.empty()) start->partition = request.partition;
  if (start->partition != request.partition)
    return refuse(client, {ErrorCode::invalid, "the cursor belongs to another partition"}, out);
  ScanRequest scan(client, request, std::move(*start), state_->requests.step_at(*deadline, view, out));
  state_->requests.start(std::move(scan), 0, *deadline, view, out);
}

void Coordinator::on_client(port::ClientToken client, port::BackupGetRequest request, const View& view,
                            port::Outbox& out) {
  const auto bytes = request.key.bytes.size();
  const auto deadline = state_->admit(client, bytes, request.timeout, view.now, out);
  if (!deadline) return;
  GetRequest get(client, Read(std::move(request.key), request.r), GetRequest::Reply::state);
  state_->requests.start(std::move(get), bytes, *deadline, view, out);
}

void Coordinator::on_client(port::ClientToken client, port::RestoreRequest request, const View& view,
                            port::Outbox& out) {
  const auto bytes = request.key.bytes.size() + request.state.size();
  const auto deadline = state_->admit(client, bytes, request.timeout, view.now, out);
  if (!deadline) return;
  const auto partition = view.ring.partition_of(request.key.token);
  Write write{.key = std::move(request.key),
              .partition = partition,
              .value = std::move(request.state),
              .context = {},
              .w = level_of(request.w, state_->config.write)};
  state_->requests.start(JoinRequest(client, std::move(write)), bytes, *deadline, view, out);
}

void Coordinator::on_client(port::ClientToken client, port::RewindRequest request, WallTime wall, const View& view,
                            port::Outbox& out) {
  const auto bytes = request.key.bytes.size() + request.state.size();
  const auto deadline = state_->admit(client, bytes, request.timeout, view.now, out);
  if (!deadline) return;
  const auto state = decode_peer_object(request.state);
  if (!state) return refuse(client, state.error(), out);
  SavedValue saved{causal::live_dots(*state), request.index, request.as_sibling};
  if (saved.index >= saved.dots.size())
    return refuse(client, {ErrorCode::invalid, fmt::format("the state has {} values", saved.dots.size())}, out);
  Write write{.key = request.key,
              .partition = view.ring.partition_of(request.key.token),
              .value = state->find(saved.dots[saved.index])->value,
              .context = {},
              .w = level_of(request.w, state_->config.write),
              .client_request = request.request_id,
              .hlc = state_->clock.tick(wall)};
  InformedWrite rewind(client, Read(std::move(request.key), {}), std::move(write), std::move(saved));
  state_->requests.start(std::move(rewind), bytes, *deadline, view, out);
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
  const auto bytes = request.key.size() + request.value.size() + request.context.size();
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
              .sloppy = request.sloppy};
  state_->requests.start(PutRequest(sender, std::move(write)), bytes, deadline, view, out);
}

void Coordinator::on_message(NodeId from, wire::ReadReply reply, const View& view, port::Outbox& out) {
  state_->requests.on_message(from, reply, view, out);
}
void Coordinator::on_message(NodeId from, wire::MergeReply reply, const View& view, port::Outbox& out) {
  state_->requests.on_message(from, reply, view, out);
}
void Coordinator::on_message(NodeId from, wire::ScanReply reply, const View& view, port::Outbox& out) {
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
void Coordinator::on_ring(const View& view, port::Outbox& out) { state_->requests.on_ring(view, out); }
void Coordinator::on_timer(std::uint64_t number, const View& view, port::Outbox& out) {
  state_->requests.on_timer(number, view, out);
}
void Coordinator::on_peer_lost(NodeId peer, const View& view, port::Outbox& out) {
  state_->requests.on_peer_lost(peer, view, out);
}

void Coordinator::take_over(port::QuorumLevel read, port::QuorumLevel write, Duration timeout) {
  state_->config.read = read;
  state_->config.write = write;
  state_->config.timeout = timeout;
  state_->requests.read_at(read);
}

void Coordinator::confirm_actors() { state_->requests.confirm_actors(); }

std::optional<wire::ActorCheck::Claim> Coordinator::last_acknowledged(NodeId replica, const ring::Ring& ring) const {
  const auto& acks = state_->requests.last_acks();
  const auto found = acks.find(replica);
  if (found == acks.end() || ring.version(found->second.write.partition) != found->second.version) return std::nullopt;
  return found->second.write;
}

std::vector<NodeId> Coordinator::take_unhinted() { return std::exchange(state_->unhinted, {}); }

std::size_t Coordinator::in_flight() const { return state_->requests.size(); }

bool Coordinator::idle() const { return state_->requests.size() + state_->requests.listening() == 0; }

}  // namespace starling::coordinator
