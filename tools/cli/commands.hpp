#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/exit_code.hpp"
#include "cli/session.hpp"

/// What each command does once its arguments are known. Data goes to standard output, words to
/// standard error. grammar.cpp says how the arguments are written.
namespace starling::cli {

struct GetArguments {
  std::string key;
  std::string file;      ///< where the value goes; empty, or "-": standard output
  std::uint32_t pick{};  ///< only this one of the siblings, from 1; 0: all
  bool trace{};          ///< tell what each node did
};
/// The flags of the commands that write values.
struct WriteMode {
  bool blind{};                                  ///< write without looking first
  bool replace{};                                ///< overwrite without looking first
  std::optional<std::chrono::milliseconds> ttl;  ///< zero: never expires

  bool reads_first() const { return !blind && !replace; }
  api::WriteOptions applied_to(api::WriteOptions options) const {
    if (ttl) options.ttl = ttl;
    if (!reads_first()) options.replace = replace;
    return options;
  }
};
struct WriteArguments : WriteMode {
  std::string key;
  std::string value;    ///< "-": standard input, to its end
  std::string file;     ///< whose bytes are the value
  std::string context;  ///< base64, as `--format json get` prints it
  bool sloppy{};        ///< other nodes may stand in for replicas
  bool trace{};         ///< tell what each node did
};
struct ListArguments {
  std::string prefix;
  std::uint64_t limit{};  ///< 0: all
  bool values{};
};
struct ResolveArguments : WriteMode {
  std::string key;
  std::optional<std::string> value;  ///< the new one, "-" for standard input; or else ...
  std::uint32_t pick{};              ///< ... the number of a sibling, from 1
};
struct RingArguments {
  std::string key;    ///< only where this one lives
  bool partitions{};  ///< the whole assignment
};

struct StatusArguments {
  bool wait{};  ///< until no change of the ring is under way
};
struct ChangeArguments {
  api::Change change;
  bool wait{};                    ///< until the ring is settled again
  bool yes{};                     ///< said beforehand to what would be asked
  std::vector<std::string> lost;  ///< named once more: they are gone for good, though they were alive a short while ago
};

struct RepairStatusArguments {
  bool partitions{};  ///< each of them
};
struct RepairNowArguments {
  std::optional<std::uint32_t> partition;  ///< only this one
  bool all{};                              ///< said, which changes nothing
  /// Given up after so long without any progress.
  std::chrono::milliseconds patience{60'000};
};

ExitCode get(Session& session, const GetArguments& arguments);
ExitCode put(Session& session, const WriteArguments& arguments);
ExitCode remove(Session& session, const WriteArguments& arguments);
ExitCode touch(Session& session, const WriteArguments& arguments);
ExitCode exists(Session& session, const std::string& key);
ExitCode list(Session& session, const ListArguments& arguments);

/// Keys from standard input, one a line, where there is only "-".
ExitCode mget(Session& session, std::vector<std::string> keys);
/// KEY VALUE KEY VALUE ...; or lines of KEY, tab, VALUE from standard input where there is only "-".
ExitCode mput(Session& session, std::vector<std::string> keys_and_values, const WriteMode& mode);

ExitCode siblings(Session& session, const std::string& key);
ExitCode resolve(Session& session, const ResolveArguments& arguments);

ExitCode status(Session& session, const StatusArguments& arguments);
ExitCode ring(Session& session, const RingArguments& arguments);
ExitCode repair_status(Session& session, const RepairStatusArguments& arguments);
/// On all nodes, until all copies that can be reached are verified.
ExitCode repair_now(Session& session, const RepairNowArguments& arguments);
ExitCode cluster_init(Session& session, const std::vector<std::string>& peers,
                      std::optional<std::uint32_t> expected_nodes);
/// cluster plan, join, leave, remove, replace, abort.
ExitCode change_ring(Session& session, const ChangeArguments& arguments);
/// Shows how far the change has come that is under way, if there is one, until the ring is settled.
ExitCode wait_until_settled(Session& session, api::Client& client);
/// cluster upgrade finish. Asks for confirmation unless `yes`.
ExitCode finish_upgrade(Session& session, bool yes);

}  // namespace starling::cli
