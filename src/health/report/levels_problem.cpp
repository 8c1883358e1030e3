#include "health/report/levels_problem.hpp"

#include <fmt/format.h>

#include <array>
#include <string_view>

namespace starling::health {

std::vector<port::Problem> levels_problems(port::QuorumLevel read, port::QuorumLevel write, std::size_t replicas) {
  struct Level {
    port::QuorumLevel level;
    std::string_view key;
    std::string_view requests;
  };
  std::vector<port::Problem> problems;
  for (const auto& [level, key, requests] : std::array{Level{read, "quorum.read", "reads that do not set r"},
                                                       Level{write, "quorum.write", "writes that do not set w"}})
    if (level.kind == port::QuorumLevel::Kind::number && level.number > replicas)
      problems.push_back(
          {fmt::format("{} = {} in the configuration of this node, and each key has {} replica{}: {} are "
                       "refused",
                       key, level.number, replicas, replicas == 1 ? "" : "s", requests),
           fmt::format("set {} = \"quorum\", which follows the number of replicas, or start more nodes", key)});
  return problems;
}

}  // namespace starling::health
