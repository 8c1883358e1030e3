#include "kvcli/output/exit_code.hpp"

#include <fmt/format.h>

#include <cstdio>

#include "kvcli/output/output.hpp"

namespace starling::cli {
namespace {

using Code = api::ErrorCode;

/// The next step of a user who meets this error; empty where the message has it already.
std::string_view advice(const api::Error& error) {
  if (error.outcome == api::Outcome::in_doubt)
    return "The write may have happened, or may still take effect later. Running the command again makes a new write,\n"
           "so do that only if it is safe to write twice. With a longer --timeout, kvcli retries safely for longer.";
  switch (error.code) {
    case Code::connection_lost:
      return "Is a node running there? Start one with 'kvnode', or a local cluster of three with 'tools/cluster "
             "start';\n"
             "'systemctl status kvnode' checks an installed one. If it listens at another address, pass\n"
             "--node HOST:PORT or set $STARLING_NODE (its client port, 4701 by default).";
    case Code::not_ready:
      return "If the node is starting, wait a moment. Otherwise check that the other nodes run, and can reach it.";
    case Code::unavailable:
      return "Nothing was changed. 'kvcli status' tells which nodes are missing. Plain keys work with fewer replicas, "
             "given -r one or -w one.";
    case Code::timed_out:
      return "Try again, or allow more time with --timeout 10s. 'kvcli status' tells if nodes are missing.";
    case Code::too_many_siblings:
      return "List them with 'kvcli siblings KEY', then merge them with 'kvcli resolve KEY'.\n"
             "For an item, use 'kvcli item get' and 'kvcli item put'.";
    case Code::bad_context: return "Take the context from a fresh read of the same key: kvcli --format json get KEY";
    case Code::position_expired:
      return "Remove the position or its file. With --markers, kvcli starts again by itself.";
    case Code::overloaded: return "Nothing was changed. Try again in a moment.";
    case Code::unauthenticated:
      return "kvcli logs in with --login FILE, $STARLING_LOGIN or --cluster-key FILE. An administrator issues login\n"
             "files with 'kvcli user add' and 'kvcli user rotate'.";
    default: return "";
  }
}

}  // namespace

ExitCode exit_code_of(const api::Error& error) {
  switch (error.code) {
    case Code::not_found: return ExitCode::not_found;
    case Code::unavailable:
    case Code::in_doubt: return ExitCode::unavailable;
    case Code::timed_out: return ExitCode::timed_out;
    case Code::unauthenticated:
    case Code::denied: return ExitCode::denied;
    case Code::too_many_siblings: return ExitCode::siblings;
    default: return ExitCode::error;
  }
}

ExitCode report(const api::Error& error) { return report("", error); }

ExitCode report(std::string_view item, const api::Error& error) {
  say(fmt::format("kvcli: {}{}{} ({})", escape_for(stderr, item), item.empty() ? "" : ": ", error.message,
                  api::name_of(error.code)));
  if (std::string_view words = advice(error); !words.empty()) say(words);
  return exit_code_of(error);
}

ExitCode report_usage(std::string_view why) {
  say(fmt::format("kvcli: {}", why));
  return ExitCode::usage;
}

}  // namespace starling::cli
