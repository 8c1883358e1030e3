#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kvcli/output/exit_code.hpp"
#include "kvcli/session/session.hpp"

/// What each command does once its arguments are known. Data goes to standard output, words to
/// standard error.
namespace starling::cli {

struct RingArguments {
  std::string key;    ///< only where this one lives
  std::string collection;
  bool partitions{};  ///< the whole assignment
};

struct StatusArguments {
  bool wait{};  ///< until no change of the ring is under way
};
struct CanStopArguments {
  std::vector<std::string> nodes;
  bool wait{};  ///< until it is safe
  bool allow_outage{};
};
struct ReconcileArguments {
  std::vector<std::string> nodes;
  api::ReconcileOptions options;
  bool wait{};   ///< until they are the members
  bool watch{};  ///< and for ever after
};
struct ChangeArguments {
  api::Change change;
  bool wait{};                    ///< until the ring is settled again
  bool yes{};                     ///< said beforehand to what would be asked
  std::vector<std::string> lost;  ///< named once more: they are gone for good, though they were alive a short while ago
};

ExitCode status(Session& session, api::Client& client, const StatusArguments& arguments);
ExitCode cluster_events(Session& session, api::Client& client);
ExitCode ring(Session& session, api::Client& client, const RingArguments& arguments);
ExitCode cluster_init(Session& session, api::Client& client, const std::vector<std::string>& peers,
                      std::optional<std::uint32_t> expected_nodes);
ExitCode can_stop(Session& session, api::Client& client, const CanStopArguments& arguments);
ExitCode reconcile(Session& session, api::Client& client, const ReconcileArguments& arguments);
/// cluster plan, join, leave, remove, replace, replicas, abort.
ExitCode change_ring(Session& session, api::Client& client, const ChangeArguments& arguments);
/// Shows how far the change has come that is under way, if there is one, until the ring is settled.
ExitCode wait_until_settled(Session& session, api::Client& client);
/// cluster upgrade finish. Asks for confirmation unless `yes`.
ExitCode finish_upgrade(Session& session, api::Client& client, bool yes);

struct Builder;

/// status, ring, and the commands of `cluster`.
void add_cluster_commands(const Builder& build);
/// The commands of `repair`.
void add_repair_commands(const Builder& build);

}  // namespace starling::cli
