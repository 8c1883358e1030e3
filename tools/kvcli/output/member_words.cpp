#include "kvcli/output/member_words.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "base/node_name.hpp"

namespace starling::cli {
namespace {

Json json_usage(const api::Usage& usage) {
  Json json{{"keys", usage.keys},
            {"data_bytes", usage.data_bytes},
            {"memory_bytes", usage.memory_bytes},
            {"memory_limit_bytes", usage.memory_limit_bytes},
            {"index_entries", usage.index_entries},
            {"index_capacity", usage.index_capacity},
            {"uptime_seconds", usage.uptime_seconds},
            {"written_bytes", usage.written_bytes},
            {"written_stored_bytes", usage.written_stored_bytes}};
  if (usage.disk_free_bytes) json["disk_free_bytes"] = *usage.disk_free_bytes;
  return json;
}

Json json_member(const api::Member& member) {
  Json json{{"id", member.id},
            {"name", member.name},
            {"zone", member.zone},
            {"state", member.state},
            {"peer", member.peer_address},
            {"client", member.client_address},
            {"generation", member.generation},
            {"incarnation", member.incarnation},
            {"weight", member.weight},
            {"in_ring", member.in_ring},
            {"self", member.self},
            {"release", member.release}};
  if (!member.machine.empty()) json["machine"] = member.machine;
  if (!member.standing.empty()) json["standing"] = member.standing;
  if (member.usage) json["usage"] = json_usage(*member.usage);
  if (member.security) json["security"] = json_of(member.security);
  return json;
}

void count(const std::vector<std::uint32_t>& list, std::vector<std::uint32_t>& loads) {
  for (const std::uint32_t member : list)
    if (member < loads.size()) ++loads[member];
}

}  // namespace

bool is_named(const api::Member& member, const std::string& words, const std::vector<api::Member>& members) {
  const auto is_exact = [&](const api::Member& one) {
    return one.name == words || one.id == words || one.peer_address == words;
  };
  return is_exact(member) || (is_default_name_on(member.name, words) && std::ranges::none_of(members, is_exact));
}

bool comes_before(const api::Member& one, const api::Member& other) {
  const int order = strverscmp(one.name.c_str(), other.name.c_str());
  return order == 0 ? one.id < other.id : order < 0;
}

Json json_members(const std::vector<api::Member>& members) {
  Json array = Json::array();
  for (const api::Member& member : members) array.push_back(json_member(member));
  return array;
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
