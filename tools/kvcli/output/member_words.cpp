#include "kvcli/output/member_words.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "base/node_name.hpp"

namespace starling::cli {
namespace {

void count(const std::vector<std::uint32_t>& list, std::vector<std::uint32_t>& loads) {
  for (const std::uint32_t member : list)
    if (member < loads.size()) ++loads[member];
}

}  // namespace

bool is_named(const api::Member& member, const std::string& words, const std::vector<api::Member>& members) {
  const auto is_exact = [&](const api::Member& one) {
    return one.name == words || one.id == words || one.peer_address == words;
  };
  const bool is_there = is_default_name_on(member.name, words) || words == member.machine ||
                        words == std::string(machine_prefix) + member.machine;
  return is_exact(member) || (is_there && std::ranges::none_of(members, is_exact));
}

bool comes_before(const api::Member& one, const api::Member& other) {
  const int order = strverscmp(one.name.c_str(), other.name.c_str());
  return order == 0 ? one.id < other.id : order < 0;
}

Loads::Loads(const api::RingInfo& ring) : present(ring.members.size()), next(ring.members.size()) {
  std::vector<bool> moves(ring.assignment.size());
  for (const auto& moving : ring.moving) {
    if (moving.partition < moves.size()) moves[moving.partition] = true;
    count(moving.present, present);
    count(moving.next, next);
  }
  for (std::size_t p = 0; p < moves.size(); ++p) {
    if (moves[p]) continue;
    count(ring.assignment[p], present);
    count(ring.assignment[p], next);
  }
}

std::string Loads::in_words(std::size_t member) const {
  if (present[member] == next[member]) return fmt::to_string(present[member]);
  return fmt::format("{} → {}", present[member], next[member]);
}

std::string machine_heading(const std::vector<api::Member>& members) {
  return std::ranges::all_of(members, [](const api::Member& member) { return member.machine.empty(); }) ? ""
                                                                                                        : "MACHINE";
}

}  // namespace starling::cli
