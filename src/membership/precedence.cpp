#include "membership/precedence.hpp"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "membership/config.hpp"
#include "ring/member.hpp"

namespace starling::membership {

namespace {

using wire::MemberState;
using wire::MemberUpdate;

auto rank(const MemberUpdate& said) {
  return std::tuple(said.generation, said.nonce, said.state == MemberState::left, said.incarnation, said.state);
}

/// Name, zone and addresses are the member's own words, and change only with these.
bool are_same_words(const MemberUpdate& a, const MemberUpdate& b) {
  return a.generation == b.generation && a.nonce == b.nonce && a.incarnation == b.incarnation;
}

/// What a member runs, and where, stays the same for one boot. Members of an older release do not pass it on.
bool learn_release(MemberUpdate& held, const MemberUpdate& said) {
  if (said.generation != held.generation || said.nonce != held.nonce) return false;
  if (std::tie(said.speaks, said.release, said.machine, said.http) <=
      std::tie(held.speaks, held.release, held.machine, held.http))
    return false;
  held.speaks = said.speaks;
  held.release = said.release;
  held.machine = said.machine;
  held.http = said.http;
  return true;
}

}  // namespace

bool is_well_formed(const MemberUpdate& said) {
  return said.node && said.name.size() <= name_bytes_max && said.zone.size() <= zone_bytes_max &&
         said.release.size() <= release_bytes_max && said.machine.size() <= ring::machine_bytes_max &&
         said.http.size() <= http_bytes_max && said.speaks > 0;
}

MemberUpdate canonical(MemberUpdate said) {
  auto& accusers = said.accusers;
  if (said.state != MemberState::suspect) accusers.clear();
  std::sort(accusers.begin(), accusers.end());
  accusers.erase(std::unique(accusers.begin(), accusers.end()), accusers.end());
  if (accusers.size() > accusers_max) accusers.resize(accusers_max);
  return said;
}

bool merge(MemberUpdate& held, const MemberUpdate& said) {
  const bool learned = learn_release(held, said);
  if (rank(said) < rank(held)) return learned;
  if (rank(said) > rank(held)) {
    if (are_same_words(said, held)) {
      held.state = said.state;
      held.accusers = said.accusers;
    } else {
      const MemberUpdate before = std::exchange(held, said);
      learn_release(held, before);
    }
    held = canonical(std::move(held));
    return true;
  }
  if (held.state != MemberState::suspect) return learned;
  MemberUpdate both = held;
  both.accusers.insert(both.accusers.end(), said.accusers.begin(), said.accusers.end());
  both = canonical(std::move(both));
  const bool more = both.accusers != held.accusers;
  held.accusers = std::move(both.accusers);
  return more || learned;
}

}  // namespace starling::membership
