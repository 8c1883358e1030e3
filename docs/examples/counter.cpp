// A counter that stays exact under node failures, lost responses and concurrent writers.
//
//     build/docs/counter KEY TIMES THREADS 127.0.0.1:4701 [127.0.0.1:4711...]
//
// Incrementing one shared number loses concurrent updates and cannot be retried safely. Instead, the value holds a
// total per writer, "writer=total,writer=total", and the counter is their sum. Totals only grow, so siblings merge by
// taking each writer's maximum, and retries are idempotent.

#include <atomic>
#include <iostream>
#include <map>
#include <mutex>
#include <random>
#include <sstream>
#include <thread>

#include "starling/client.hpp"

using namespace starling::api;

namespace {

std::map<std::string, long> totals_of(const std::string& value) {
  std::map<std::string, long> totals;
  std::istringstream items(value);
  for (std::string writer, total; std::getline(items, writer, '=') && std::getline(items, total, ',');)
    totals[writer] = std::max(totals[writer], std::stol(total));
  return totals;
}

/// Use one per process and key. Thread-safe.
class Counter {
 public:
  Counter(Client& client, std::string key) : client_(client), key_(std::move(key)) {}

  /// Adds `count` and stores the total. After an error, the next add() stores this count too; add(0) only retries.
  Result<void> add(long count = 1) {
    counted_ += count;
    const std::lock_guard turn(turn_);
    const long all = counted_;
    if (stored_ == all) return {};  // another thread already stored it
    const Result<std::string> value = client_.update(key_, Client::Merge::all_items(), [&](auto there) {
      std::map<std::string, long> totals = totals_of(there.value_or(""));
      totals[writer_] = all;
      std::string text;
      for (const auto& [writer, total] : totals) text += writer + '=' + std::to_string(total) + ',';
      return text;
    });
    if (!value) return value.error();
    stored_ = all;
    return {};
  }

 private:
  Client& client_;
  std::string key_, writer_{std::to_string(std::random_device()()) + '-' + std::to_string(std::random_device()())};
  std::atomic<long> counted_{};
  std::mutex turn_;
  long stored_{};
};

}  // namespace

int main(int argc, char** argv) {
  if (argc < 5) return std::cerr << "counter KEY TIMES THREADS NODE...\n", 2;
  Client client = Client::open({.nodes = {argv + 4, argv + argc}}).value();
  Counter counter(client, argv[1]);
  std::vector<std::jthread> threads;
  for (int i = 0; i < std::atoi(argv[3]); ++i)
    threads.emplace_back([&] {
      for (int n = 0; n < std::atoi(argv[2]); ++n) (void)counter.add();
    });
  threads.clear();
  while (!counter.add(0)) std::cerr << "not all is stored yet\n";
  long sum = 0;
  const std::vector<std::string> there = client.get(argv[1]).value().values;
  for (const auto& [writer, total] : totals_of(Client::Merge::all_items()(there))) sum += total;
  std::cout << sum << '\n';
}
