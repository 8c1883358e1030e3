#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "causal/object.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

/// Returns the dots, puts and context of a row, for a person.
std::string text_of(const causal::Object& row);

/// Appends the notices of a world's nodes to a log, and the changes of one key's rows.
class Journal {
 public:
  Journal(World& world, std::optional<std::size_t> followed_key, std::string& log)
      : world_(world), followed_key_(followed_key), log_(log) {}

  void on_notice(HostIndex host, const port::Notice& notice);
  /// Reads the followed key. If that read misses a cache or meets damage, it changes the rest of the run.
  void on_committed(HostIndex host, const ring::Ring* ring);

 private:
  void add(HostIndex host, std::string_view subject, std::string_view detail);

  World& world_;
  std::optional<std::size_t> followed_key_;
  std::string& log_;
  std::map<HostIndex, std::vector<causal::Sibling>> siblings_;  ///< as last logged
};

}  // namespace starling::sim
