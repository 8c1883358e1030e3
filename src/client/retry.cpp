#include "client/retry.hpp"

#include <algorithm>

#include "base/backoff.hpp"
#include "client/error.hpp"

namespace starling::client {

bool is_outage(const api::Error& error) {
  const ErrorMeaning meaning = meaning_of(error.code);
  return meaning.retryable || meaning.elsewhere || meaning.may_have_happened;
}

bool worth_repeating(protocol::Effect effect, const api::Error& error, bool sent) {
  return is_outage(error) && (effect != protocol::Effect::once || !sent);
}

bool may_be_overload(api::ErrorCode code) {
  return code == api::ErrorCode::overloaded || code == api::ErrorCode::timed_out || code == api::ErrorCode::in_doubt;
}

Duration pause_before_retry(const api::Error& error, std::uint32_t attempts, Random& random) {
  if (error.code == api::ErrorCode::connection_lost && attempts <= 1) return 0ms;
  return with_jitter(std::max<Duration>(backoff(10ms, 250ms, attempts), 2 * error.retry_after), random);
}

api::Error final_error(api::Error last, bool was_in_doubt) {
  if (!was_in_doubt && last.outcome != api::Outcome::in_doubt) return last;
  if (last.outcome != api::Outcome::in_doubt)
    last.message = "an earlier attempt may have been applied; the last one ended with: " + last.message;
  else if (last.code != api::ErrorCode::in_doubt)
    last.message += ", and it may have been done all the same: look before you do it again";
  last.code = api::ErrorCode::in_doubt;
  last.outcome = api::Outcome::in_doubt;
  return last;
}

}  // namespace starling::client
