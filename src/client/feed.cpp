#include "starling/feed.hpp"

#include "client/implementation.hpp"
#include "client/waiting.hpp"

namespace starling::api {

Result<FeedBatch> Feed::poll() {
  auto batch = impl_->wait<FeedBatch>([this](Callback<FeedBatch> then) {
    auto call = impl_->begin(protocol::method("feed.read"), {}, options_.timeout);
    call->stop = options_.stop;
    call->request.add(protocol::feed_position, options_.position);
    call->request.add(protocol::feed_from_now, options_.from_now && options_.position.empty());
    call->request.add(protocol::feed_bucket, options_.bucket);
    call->request.add(protocol::feed_consumer, options_.consumer);
    if (options_.limit < protocol::feed_limit.max) call->request.add(protocol::feed_limit, options_.limit);
    call->request.add(protocol::keys_only, options_.keys_only);
    impl_->submit_watch(std::move(call), options_.timeout, "Feed", std::move(then));
  });
  if (batch) options_.position = batch->position;
  return batch;
}

Result<FeedBatch> Feed::next() {
  while (!options_.stop.stop_requested()) {
    if (auto batch = poll(); batch || !is_outage(batch.error())) return batch;
    client::sleep_until(std::chrono::steady_clock::now() + outage_pause, options_.stop);
  }
  return Error{ErrorCode::timed_out, Outcome::refused, "the feed was stopped"};
}

}  // namespace starling::api
