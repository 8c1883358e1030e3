#include "health/report/loss_problems.hpp"

#include <fmt/format.h>

namespace starling::health {

std::vector<port::Problem> loss_problems(const Losses& losses) {
  std::vector<port::Problem> problems;
  if (const std::uint64_t lost = losses.rows; lost != 0)
    problems.push_back(
        {fmt::format("a replica has lost rows without noticing; others kept the values and sent them back "
                     "({} times, most recently within the last hour)",
                     lost),
         "run 'kvcli repair now', and check the disk of the node whose counter row_restored has grown"});
  if (const std::uint64_t damaged = losses.sloppy_writes; damaged != 0)
    problems.push_back(
        {fmt::format("this node has dropped damaged copies of sloppy writes that it kept for other nodes ({}): "
                     "until anti-entropy has run, these writes have fewer copies than were acknowledged",
                     damaged),
         "run 'kvcli repair now' once all nodes are up, and check this node's disk; a restart clears this message"});
  if (losses.only_copy)
    problems.push_back(
        {"this node's files were damaged and there is no other replica: some keys may be missing, have "
         "an older value, or be back after a delete",
         "check the disk and run 'kvcli restore' with the latest backup; a restart clears this message"});
  return problems;
}

}  // namespace starling::health
