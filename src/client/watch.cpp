#include "starling/watch.hpp"

#include "client/waiting.hpp"

namespace starling::api {

Result<AtomicValue> Watch::next() {
  const AtomicOptions options{.bucket = options_.bucket, .stop = options_.stop};
  std::optional<std::uint64_t>& known = options_.version;
  while (!options.stop.stop_requested()) {
    Result<AtomicValue> state = known ? keys_.watch(key_, *known, options) : keys_.get(key_, options);
    if (state) {
      if (std::exchange(known, state->version) != state->version) return state;
    } else {
      if (!client::is_outage(state.error())) return state;
      client::sleep_until(std::chrono::steady_clock::now() + client::outage_pause, options.stop);
    }
  }
  return Error{ErrorCode::timed_out, Outcome::refused, "the watch was stopped"};
}

Watch::Iterator& Watch::Iterator::operator++() {
  ended_ = !state_;
  if (ended_) return *this;
  state_ = watch_->next();
  ended_ = !state_ && state_.error().code == ErrorCode::timed_out;
  return *this;
}

}  // namespace starling::api
