#include "coordinator/asking.hpp"

#include <fmt/format.h>

#include "coordinator/contexts.hpp"

namespace starling::coordinator {

std::uint32_t Asking::first(std::uint32_t count, const Step& step) {
  Quorum votes = quorum_;
  std::uint32_t places = 0;
  for (std::uint32_t place = 0; count > 0; ++place) {
    if (place == replicas_.size()) return 0;
    if (step.reachable(replicas_[place])) {
      places |= Quorum::bit(place);
      --count;
    } else {
      votes.no(place);
    }
  }
  quorum_ = votes;
  return asked_ = places;
}

std::optional<std::uint32_t> Asking::next(const Step& step) {
  for (std::uint32_t place = 0; place < replicas_.size(); ++place) {
    if ((asked_ >> place & 1) != 0 || quorum_.voted(place)) continue;
    if (step.reachable(replicas_[place])) {
      asked_ |= 1U << place;
      return place;
    }
    quorum_.no(place);
  }
  return std::nullopt;
}

std::optional<std::uint32_t> Asking::peek(const Step& step) const { return Asking(*this).next(step); }

bool Asking::enough_asked() const {
  std::uint32_t hopeful = 0;
  for (std::uint32_t place = 0; place < replicas_.size(); ++place)
    if ((asked_ >> place & 1) != 0 && !quorum_.said_no(place)) ++hopeful;
  return hopeful >= quorum_.needed();
}

bool Asking::anybody_left() const {
  for (std::uint32_t place = 0; place < replicas_.size(); ++place)
    if ((asked_ >> place & 1) == 0 && !quorum_.voted(place)) return true;
  return false;
}

std::optional<std::uint32_t> Asking::awaited(NodeId from) const {
  const auto place = replicas_.place_of(from);
  if (!place || (asked_ >> *place & 1) == 0 || quorum_.voted(*place)) return std::nullopt;
  return place;
}

void Asking::failed(std::uint32_t place, ErrorCode why) {
  quorum_.no(place);
  last_refusal_ = why;
  rings_differ_ = rings_differ_ || why == ErrorCode::stale_ring;
}

Error Asking::unavailable() const {
  if (lacks_baseline_) return {ErrorCode::not_ready, missing_baseline_message};
  if (last_refusal_ == ErrorCode::overloaded)
    return {ErrorCode::overloaded, "a replica, or its link to this node, is at its limit: try again later"};
  std::string message =
      fmt::format("{} of {} replicas must answer, and too few are reachable", quorum_.needed(), replicas_.size());
  if (last_refusal_) message += fmt::format("; the last that could not: {}", name_of(*last_refusal_));
  return {ErrorCode::unavailable, std::move(message)};
}

}  // namespace starling::coordinator
