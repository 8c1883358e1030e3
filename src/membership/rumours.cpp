#include "membership/rumours.hpp"

#include <tuple>

namespace starling::membership {

using wire::MemberState;

wire::MemberUpdate discount_rumour(wire::MemberUpdate said, const Members& members) {
  if (said.state == MemberState::dead && members.is_live(said.node)) {
    said.state = MemberState::suspect;
    said.accusers.clear();
  }
  return said;
}

bool is_verdict_on_suspect(const wire::MemberUpdate& said, const Members& members) {
  if (said.state != MemberState::dead) return false;
  const auto* held = members.find(said.node);
  return held && held->state == MemberState::suspect &&
         std::tie(held->generation, held->nonce, held->incarnation) ==
             std::tie(said.generation, said.nonce, said.incarnation);
}

}  // namespace starling::membership
