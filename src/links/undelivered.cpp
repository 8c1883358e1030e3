#include "links/undelivered.hpp"

namespace starling::links {

std::optional<wire::Message> answer_to_undelivered(const wire::Message& message) {
  if (const auto* forward = std::get_if<wire::AtomicForward>(&message))
    return wire::AtomicOutcome{forward->request, Error{ErrorCode::unavailable, "a replica cannot be reached"}};
  const auto* write = std::get_if<wire::ForwardWrite>(&message);
  if (write == nullptr) return std::nullopt;
  wire::ForwardReply answer{.request = write->request, .result = {}};
  answer.result.error = Error{ErrorCode::unavailable, "the coordinating replica cannot be reached"};
  return answer;
}

}  // namespace starling::links
