#include "transport/choice.hpp"

namespace starling::transport {

namespace {

/// Connections established within this window count as simultaneous.
constexpr Duration race = 5s;
/// After this time, our unanswered dial no longer blocks the peer's.
constexpr Duration own_dial_timeout = 500ms;

}  // namespace

bool are_simultaneous(const Candidate& fresh, const Candidate& present, Duration up_for) {
  return fresh.dialler != present.dialler && up_for <= race;
}

bool replaces(const Candidate& fresh, const Candidate& present, Duration up_for) {
  if (fresh.generation != present.generation) return fresh.generation > present.generation;
  return !are_simultaneous(fresh, present, up_for) || fresh.dialler < present.dialler;
}

bool prefers_own_dial(NodeId ours, NodeId theirs, Duration dialling_for) {
  return ours < theirs && dialling_for < own_dial_timeout;
}

}  // namespace starling::transport
