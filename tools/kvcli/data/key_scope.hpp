#pragma once

#include <optional>
#include <string>

#include "kvcli/parsing/grammar_builder.hpp"
#include "starling/collection.hpp"

namespace starling::cli {

/// Lets one handler serve a command on plain keys and the same command under `item`.
struct KeyScope {
  std::optional<std::string> collection;  ///< unset: plain keys

  /// Calls `use` with the collection, or else with the client, and returns its result.
  auto with_keys(api::Client& client, const auto& use) const {
    return collection ? use(client.collection(*collection)) : use(client);
  }
  const char* noun() const { return collection ? "item" : "key"; }
};

inline void add_collection_argument(CLI::App* command, std::string& name) {
  command->add_option("collection", name, std::string(protocol::collection.help))->required();
}

/// Adds get, put, delete and touch under `item`.
void add_single_item_commands(const Builder& build, CLI::App& item);
void add_item_batch_command(const Builder& build, CLI::App& item);

}  // namespace starling::cli
