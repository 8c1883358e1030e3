#include "atomic/watches.hpp"

#include <algorithm>

namespace starling::atomic {

void Watches::on_client(port::ClientToken client, port::AtomicRequest request, Step& step) {
  auto admitted = check_request(request, step.view.ring.policy());
  if (admitted) admitted = schedule_.admit();
  if (!admitted) return step.out.answer(client, port::Failure{std::move(admitted.error()), {}});
  schedule_.add(request.key, {client, step.view.now + *request.timeout, *request.watched_version}, step.view.now);
}

void Watches::on_message(const wire::AtomicChanged& changed, Step& step) {
  const auto has_token = [&](const ring::Key& key) { return key.token == changed.token; };
  schedule_.wake({.bytes = {}, .token = changed.token}, has_token, step.view.now);
}

void Watches::poll(Step& step) {
  for (;;) {
    for (const auto& [key, reply] : router_.take_subscribed_reads()) on_read(key, reply, step);
    auto key = schedule_.begin_read(step.view.now);
    if (!key) return;
    router_.read_and_subscribe(*std::move(key), step);
  }
}

void Watches::on_read(const ring::Key& key, const port::ClientReply& reply, Step& step) {
  const Instant now = step.view.now;
  const auto* state = std::get_if<port::AtomicReply>(&reply);
  Schedule::Read read{reply, state != nullptr ? state->value.size() : 0};
  // No replica signals that a deadline has passed, so the watch reads again by then.
  if (state != nullptr && state->expires != 0)
    read.next =
        now + std::chrono::milliseconds(std::min<std::uint64_t>(state->expires - state->now_ms, timeout_max / 1ms));
  const auto is_news = [&](const auto& watch) { return state == nullptr || state->version != watch.version; };
  schedule_.end_read(key, read, is_news, now, step.out);
}

}  // namespace starling::atomic
