#include "client/forks.hpp"

#include <pthread.h>

#include <atomic>

namespace starling::client {
namespace {

std::atomic<std::uint64_t> fork_generation;
[[maybe_unused]] const int fork_handler = pthread_atfork(nullptr, nullptr, [] { ++fork_generation; });

}  // namespace

std::uint64_t forks() { return fork_generation.load(std::memory_order_relaxed); }

}  // namespace starling::client
