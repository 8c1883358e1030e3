// Loads "key=value" lines from standard input and reports progress.
//
//     build/docs/loader 127.0.0.1:4701 [127.0.0.1:4711...] < records
//
// Repeating all or part of a load creates no siblings.

#include <iostream>

#include "starling/client.hpp"

using namespace starling::api;

int main(int argc, char** argv) {
  Client client = Client::open({.nodes = {argv + 1, argv + argc}}).value();
  Client::BulkWriter bulk(client);
  long records = 0;
  for (std::string key, value; std::getline(std::cin, key, '=') && std::getline(std::cin, value);) {
    bulk.set(key, value);
    if (++records % 10'000 == 0) std::cerr << bulk.progress().done << " of " << records << " are written\n";
  }
  const auto report = bulk.finish();
  for (const auto* those : {&report.failed, &report.in_doubt})
    for (const auto& [key, error] : *those) std::cout << key << ": " << error.message << '\n';
  std::cout << report.done << " of " << records << " are written\n";
  return report.done == static_cast<std::uint64_t>(records) ? 0 : 1;
}
