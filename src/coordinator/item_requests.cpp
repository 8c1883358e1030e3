// The coordinator's handlers of the queries and watches of collections.
#include <utility>

#include "coordinator/levels.hpp"
#include "coordinator/state.hpp"

namespace starling::coordinator {
namespace {

/// Returns a key that has the collection's partition and bucket, if the cluster can hold the collection.
Result<ring::Key> any_item_of(const ring::ItemRange& range, const View& view) {
  if (auto supported = ring::check_collections(view.ring); !supported) return std::unexpected(supported.error());
  const ring::ItemNames names = ring::split_item(range.collection).value_or(ring::ItemNames{});
  return ring::Key::make_item(names.bucket, names.collection, "0");
}

/// Sets the level of a query or a watch, and directs it to the atomic items if its bucket has those.
void apply_bucket(auto& request, const ring::Key& item, port::QuorumLevel standard, const View& view) {
  if (!defaults_for(item, view).atomic_items) {
    request.r = level_or(request.r, standard);
    return;
  }
  // Only a majority is sure to hold the last chosen state, whatever level the client has asked for.
  request.r = at_least_majority(request.r, view.ring);
  request.range.collection = ring::with_item_kind(std::move(request.range.collection), true);
}

bool has_changed_kind(const ring::ItemRange& range, const View& view) {
  const BytesView bucket = ring::split_item(range.collection).value().bucket;
  return view.ring.policy().defaults_of(bucket).atomic_items != ring::is_register(ring::classify(range.collection));
}

}  // namespace

void Coordinator::on_client(port::ClientToken client, port::QueryRequest request, const View& view, port::Outbox& out) {
  const auto deadline = state_->admit(client, 0, request.timeout, view.now, out);
  if (!deadline) return;
  const auto item = any_item_of(request.range, view);
  if (!item) return refuse(client, item.error(), out);
  const auto standard = request.for_write
                            ? level_for_write(*item, *request.for_write, state_->config, view, state_->self)
                            : defaults_for(*item, view).r;
  apply_bucket(request, *item, standard, view);
  if (auto applied = apply_cursor(request.range, request.cursor); !applied) return refuse(client, applied.error(), out);
  QueryRequest query(client, std::move(request), state_->requests.step_at(*deadline, view, out));
  state_->requests.start(std::move(query), 0, *deadline, view, out);
}

void Coordinator::on_client(port::ClientToken client, port::ItemWatchRequest request, const View& view,
                            port::Outbox& out) {
  const auto deadline =
      deadline_of(request.timeout.value_or(port::ItemWatchRequest::default_timeout), state_->config, view.now);
  if (!deadline) return refuse(client, deadline.error(), out);
  const auto item = any_item_of(request.range, view);
  if (!item) return refuse(client, item.error(), out);
  const Secret& secret = state_->requests.step_at(*deadline, view, out).founders_secret;
  apply_bucket(request, *item, defaults_for(*item, view).r, view);
  auto position = decode_position(request.position, request.range, secret, {view.baselines, view.has_all_baselines});
  if (!position) return refuse(client, position.error(), out);
  const auto added =
      state_->watches.add({client, *deadline}, {std::move(request), *std::move(position)}, view.now, out);
  if (!added) refuse(client, added.error(), out);
}

void Coordinator::on_items_changed(wire::ItemsChanged signal, Instant now, port::Outbox& out) {
  state_->watches.on_changed(signal, now, out);
}

void Coordinator::on_item_written(BytesView item, Instant now, port::Outbox& out) {
  state_->watches.on_written(item, now, out);
}

void Coordinator::on_idle_watch(OnIdleWatch callback) { state_->watches.on_idle = std::move(callback); }

void Coordinator::on_stop(port::Outbox& out) {
  state_->watches.refuse_all({ErrorCode::not_ready, "this node is stopping; ask another node"}, out);
}

void Coordinator::State::read_for_watches(const View& view, port::Outbox& out) {
  const Instant deadline = view.now + config.timeout;
  while (auto read = watches.begin_read(view.now, out)) {
    if (has_changed_kind(read->state.request.range, view))
      watches.answer(read->key, port::Failure{position_expired(item_kind_changed)}, view.now, out);
    else
      requests.start(ChangesRequest(watches, *std::move(read), requests.step_at(deadline, view, out)), 0, deadline,
                     view, out);
  }
}

}  // namespace starling::coordinator
