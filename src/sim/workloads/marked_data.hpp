#pragma once

#include <map>
#include <string>
#include <vector>

#include "sim/world/connection.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

/// Values and key names that can be recognised in the files. Each function returns what went wrong, or "".
class MarkedData {
 public:
  /// The hosts must be all members of a sound cluster.
  MarkedData(World& world, std::vector<HostIndex> hosts) : world_(world), hosts_(std::move(hosts)) {}

  /// Writes data of every kind, restarts each host, and removes most of the data in every way that a client can.
  std::string write_and_remove();
  /// Searches all files of the hosts for what was removed.
  std::string find_removed() const;
  /// Reads what was not.
  std::string check_kept();

 private:
  Bytes mark(std::string_view kind) { return "<gone " + std::string(kind) + " " + std::to_string(++marks_) + ">"; }
  HostIndex any_host();
  /// Repeats the request until it succeeds.
  std::optional<port::ClientReply> ask(const port::ClientRequest& request);
  void overwrite_concurrently(const ring::Key& key);
  void put_large(const ring::Key& key, const Bytes& value);
  void run_redis(const std::vector<Bytes>& commands);
  void write_some(std::vector<port::ClientRequest>& removals);
  void restart(HostIndex host);

  World& world_;
  std::vector<HostIndex> hosts_;
  Random random_ = world_.random().fork();
  std::uint64_t marks_{};
  std::map<ring::Key, Bytes> kept_;
  std::vector<Bytes> losers_;  ///< of concurrent overwrites
  std::string failure_;
};

}  // namespace starling::sim
