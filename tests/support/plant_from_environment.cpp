// Gives a program on the simulator's core the bug named by STARLING_PLANTED_BUG.
#include <cstdio>
#include <cstdlib>

#include "sim/mutants.hpp"

namespace {

[[gnu::constructor]] void plant_from_environment() {
  const char* name = std::getenv("STARLING_PLANTED_BUG");
  if (name == nullptr || *name == '\0') return;
  if (const auto* mutant = starling::sim::find_mutant(name)) return starling::sim::plant(mutant->bug);
  std::fprintf(stderr, "STARLING_PLANTED_BUG: there is no bug '%s'; see kvsim --list-mutants\n", name);
  std::_Exit(2);
}

}  // namespace
