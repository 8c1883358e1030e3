// A session store: threads add items to shared sessions, which expire an hour after the last update.
//
//     build/docs/sessions THREADS 127.0.0.1:4701 [127.0.0.1:4711...]
//
// Runs until standard input closes, then verifies that every acknowledged item is present.

#include <chrono>
#include <ctime>
#include <iostream>
#include <map>
#include <mutex>
#include <thread>

#include "starling/client.hpp"

using namespace starling::api;
using namespace std::chrono;

namespace {

// A session is "expires|item,item".
std::string items_of(const std::string& session) { return session.substr(session.find('|') + 1); }

std::string merge(std::span<const std::string> siblings) {
  std::vector<std::string> items;
  long expires = 0;
  for (const std::string& session : siblings) {
    items.push_back(items_of(session));
    expires = std::max(expires, std::stol(session));
  }
  return std::to_string(expires) + '|' + Client::Merge::all_items()(items);
}

Result<std::string> put_into(Client& client, const std::string& key, const std::string& item) {
  return client.update(key, merge, [&](std::optional<std::string> session) {
    const bool goes_on = session && std::stol(*session) > std::time(nullptr);
    return std::to_string(std::time(nullptr) + 3600) + '|' + (goes_on ? items_of(*session) + ',' : "") + item;
  });
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 3) return std::cerr << "sessions THREADS NODE...\n", 2;
  Client client = Client::open({.nodes = {argv + 2, argv + argc}, .timeout = seconds(30)}).value();
  const auto began = steady_clock::now();
  std::mutex mutex;
  std::map<std::string, std::vector<std::string>> acknowledged;
  std::vector<std::jthread> threads;  // stopped and joined on destruction
  for (int i = 0; i < std::atoi(argv[1]); ++i) {
    threads.emplace_back([&, i](std::stop_token stop) {
      for (int n = 0; !stop.stop_requested(); ++n, std::this_thread::sleep_for(milliseconds(20))) {
        const std::string key = "session " + std::to_string((steady_clock::now() - began) / seconds(10) * 4 + n % 4);
        const std::string item = std::to_string(i) + '.' + std::to_string(n);
        const Result<std::string> session = put_into(client, key, item);
        const std::lock_guard lock(mutex);
        session ? acknowledged[key].push_back(item) : void(std::cerr << key << ": " << session.error().message << '\n');
      }
    });
  }
  while (std::cin.get() != EOF) continue;
  threads.clear();
  long items = 0, lost = 0, siblings = 0;
  for (const auto& [key, those] : acknowledged) {
    const Reading there = client.get(key).value();
    const std::string all = ',' + items_of(merge(there.values)) + ',';
    siblings += there.values.size() - 1;
    for (const std::string& item : those) ++items, lost += all.find(',' + item + ',') == all.npos;
  }
  std::cout << items << " items, " << lost << " lost, " << siblings << " siblings\n";
}
