// What an asynchronous call costs the process that makes it, with a thousand under way. Prints JSON.
//
//     call_costs HOST:PORT CALLS

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <future>
#include <string>

#include "starling/client.hpp"

using namespace starling::api;

namespace {

constexpr long under_way = 1000;
std::atomic<long> allocations;

/// Each answer begins the next call.
template <class Begin>
struct Calls {
  Begin begin;
  long count;
  std::atomic<long> begun{}, ended{};
  std::promise<void> done{};

  void next() {
    const long number = begun++;
    if (number >= count) return;
    begin(std::to_string(number), [this](auto result) {
      if (!result) std::fprintf(stderr, "%s\n", result.error().message.c_str()), std::_Exit(1);
      next();
      if (++ended == count) done.set_value();
    });
  }
};

void measure(const char* name, long count, auto begin) {
  Calls<decltype(begin)> calls{begin, count};
  const long before = allocations;
  const std::clock_t began = std::clock();
  for (long i = 0; i < under_way; ++i) calls.next();
  calls.done.get_future().wait();
  std::printf("{\"call\": \"%s\", \"allocations\": %.2f, \"cpu_us\": %.2f}\n", name,
              double(allocations - before) / double(count),
              1e6 * double(std::clock() - began) / CLOCKS_PER_SEC / double(count));
}

}  // namespace

[[gnu::noinline]] void* operator new(std::size_t size) {
  allocations.fetch_add(1, std::memory_order_relaxed);
  if (void* memory = std::malloc(size)) return memory;
  throw std::bad_alloc();
}
[[gnu::noinline]] void operator delete(void* memory) noexcept { std::free(memory); }
[[gnu::noinline]] void operator delete(void* memory, std::size_t) noexcept { std::free(memory); }

int main(int argc, char** argv) {
  if (argc != 3) return std::fputs("call_costs HOST:PORT CALLS\n", stderr), 2;
  const std::chrono::seconds patience(60);
  Client client = Client::open({.nodes = {argv[1]}, .timeout = patience, .attempt_timeout = patience}).value();
  const std::string value(100, 'v');
  measure("put", std::atol(argv[2]), [&](const std::string& key, auto then) { client.put(key, value, {}, then); });
  measure("get", std::atol(argv[2]), [&](const std::string& key, auto then) { client.get(key, {}, then); });
}
