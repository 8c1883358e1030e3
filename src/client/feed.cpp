#include "starling/feed.hpp"

#include <utility>

#include "client/feed_answer.hpp"
#include "client/implementation.hpp"
#include "client/waiting.hpp"

namespace starling::api {

Result<FeedBatch> Feed::poll() {
  const std::string token = std::exchange(token_, {});
  auto answer = impl_->wait<client::FeedAnswer>([&](Callback<client::FeedAnswer> then) {
    auto call = impl_->begin(protocol::method("feed.read"), {}, options_.timeout);
    call->stop = options_.stop;
    call->request.add(token.empty() ? protocol::feed_position : protocol::feed_token,
                      token.empty() ? options_.position : token);
    call->request.add(protocol::feed_from_now, options_.from_now && options_.position.empty());
    call->request.add(protocol::feed_bucket, options_.bucket);
    call->request.add(protocol::feed_consumer, options_.consumer);
    if (options_.limit < protocol::feed_limit.max) call->request.add(protocol::feed_limit, options_.limit);
    call->request.add(protocol::keys_only, options_.keys_only);
    if (options_.worker != 0 || options_.workers != 0) {
      call->request.add(protocol::feed_worker, std::optional<std::uint64_t>(options_.worker));
      call->request.add(protocol::feed_workers, std::optional<std::uint64_t>(options_.workers));
    }
    impl_->submit_watch(std::move(call), options_.timeout, "Feed", std::move(then));
  });
  if (!answer) return answer.error();
  if (answer->appends && answer->token.empty() && !token.empty()) return poll();  // that node does not know the token
  token_ = std::move(answer->token);
  if (answer->appends) answer->position.insert(0, options_.position);
  options_.position = answer->position;
  return static_cast<FeedBatch&&>(*answer);
}

Result<FeedBatch> Feed::next() {
  while (!options_.stop.stop_requested()) {
    if (auto batch = poll(); batch || !is_outage(batch.error())) return batch;
    client::sleep_until(std::chrono::steady_clock::now() + outage_pause, options_.stop);
  }
  return Error{ErrorCode::timed_out, Outcome::refused, "the feed was stopped"};
}

}  // namespace starling::api
