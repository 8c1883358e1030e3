#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <iostream>
#include <iterator>
#include <sstream>
#include <utility>

#include "kvcli/cluster/change_words.hpp"
#include "kvcli/cluster/commands.hpp"
#include "kvcli/cluster/peer_names.hpp"
#include "kvcli/cluster/poll.hpp"
#include "kvcli/cluster/watch.hpp"
#include "kvcli/output/agreement.hpp"
#include "kvcli/output/member_words.hpp"
#include "kvcli/output/output.hpp"

/// cluster plan, join, leave, remove, replace, recover, abort: who is a member, and who owns what.
namespace starling::cli {
namespace {

using namespace std::chrono_literals;
using api::Change;
using Kind = api::Change::Kind;

/// A change is no write of a key, which the common advice is about.
ExitCode report_change(const api::Error& error) {
  const bool cannot_be_yet = error.code == api::ErrorCode::unavailable || error.code == api::ErrorCode::not_ready;
  if (error.outcome != api::Outcome::in_doubt && !cannot_be_yet) return report(error);
  say(fmt::format("kvcli: {} ({})", error.message, api::name_of(error.code)));
  say(error.outcome == api::Outcome::in_doubt ? "Run 'kvcli cluster status' to see whether it was done."
                                              : "Nothing was changed.");
  return exit_code_of(error);
}

void tell_report(const Session& session, const api::ChangeReport& report) {
  session.settings.format == Format::json ? print_json(json_of(report)) : print_report(report);
}

std::string joined(const std::vector<std::string>& words, std::string_view between) {
  return fmt::format("{}", fmt::join(words, between));
}

std::vector<std::string> typed_words(std::string text) {
  std::ranges::replace(text, ',', ' ');
  std::istringstream words(text);
  return {std::istream_iterator<std::string>(words), {}};
}

bool names_all(const std::vector<std::string>& names, const std::vector<std::string>& of) {
  return std::ranges::all_of(of, [&](const std::string& one) { return std::ranges::count(names, one) != 0; });
}

/// Nodes that were alive a short while ago may live behind a network that is cut, and would end by this.
ExitCode confirm_loss(const std::vector<std::string>& alive, const ChangeArguments& arguments) {
  if (names_all(arguments.lost, alive)) return ExitCode::ok;
  if (arguments.yes || isatty(STDIN_FILENO) == 0) {
    say(
        fmt::format("kvcli: {0} may be alive. Check the network and these machines first. If they are lost for good, "
                    "with their disks, confirm by name: --lost {1}",
                    joined(alive, ", "), joined(alive, ",")));
    return ExitCode::usage;
  }
  const std::string question = fmt::format(
      "Check the network and these machines first. If they are lost for good, with their disks,\n"
      "type their names ({}): ",
      joined(alive, " "));
  if (names_all(typed_words(prompt_for(question)), alive)) return ExitCode::ok;
  say("Nothing was changed.");
  return ExitCode::error;
}

/// A forced removal or a recovery tells its price first, and goes on only when the operator has agreed to it.
ExitCode confirm_force(api::Client& client, const Session& session, const ChangeArguments& arguments) {
  Change dry = arguments.change;
  dry.dry_run = true;
  const api::Result<api::ChangeReport> price = client.change(dry);
  if (!price) return report_change(price.error());
  if (session.settings.format != Format::json && !arguments.yes) print_report(*price);
  say(price->may_be_lost.empty() ? "Nothing is lost by this, as far as the node knows."
                                 : "What may be lost: " + price->may_be_lost);
  if (!price->alive_lately.empty()) return confirm_loss(price->alive_lately, arguments);
  return arguments.yes ? ExitCode::ok : ask_to_go_on();
}

/// False for a node that is a member though it should be gone, or the other way round: the change was aborted.
bool came_to_be(const api::Status& status, const std::string& node, bool member_expected) {
  const auto known = [&](const api::Member& member) { return is_named(member, node, status.members); };
  auto member = std::ranges::find_if(status.members, [&](const api::Member& one) { return one.in_ring && known(one); });
  if (member == status.members.end()) member = std::ranges::find_if(status.members, known);
  if (member == status.members.end() || member->in_ring == member_expected) return true;
  say(fmt::format(
      "kvcli: the ring is settled, and {} is {} member: the change was aborted, or another one came before it", node,
      member->in_ring ? "still a" : "no"));
  return false;
}

/// The node that is named in this place is to be a member.
bool comes(const Change& change, std::size_t place) {
  return change.kind == Kind::join || (change.kind == Kind::replace && place == 1);
}

bool came_to_be(api::Status status, const Change& change, const api::ChangeReport& begun) {
  for (const auto& load : begun.loads)  // a named machine may have members that the change was not about
    if (load.before > 0 && load.after > 0)
      std::erase_if(status.members, [&](const api::Member& one) { return one.id == load.id && !one.machine.empty(); });
  api::Status earlier = status;  // a successor may have the name of the member that it replaces
  for (const auto& load : begun.loads)
    if (load.after == 0)
      std::erase_if(earlier.members, [&](const api::Member& one) { return one.name == load.name && one.id != load.id; });
  bool all = true;
  for (std::size_t i = 0; i < change.nodes.size(); ++i)
    all &= came_to_be(comes(change, i) ? status : earlier, change.nodes[i], comes(change, i));
  return all;
}

ExitCode check_replica_count(api::Client& client, std::uint32_t wanted) {
  const api::Result<api::RingInfo> ring = client.ring();
  if (!ring) return report(ring.error());
  const std::size_t reached = ring->assignment.empty() ? 0 : ring->assignment.front().size();
  if (reached == wanted) return ExitCode::ok;
  say(fmt::format("kvcli: each key has {} replicas instead of {}: the change was aborted, or waits for a node. See "
                  "'kvcli status'",
                  reached, wanted));
  return ExitCode::error;
}

/// After Ctrl-C: the command ends, the change does not.
ExitCode tell_interrupted() {
  say("The change continues without this command. Watch it with 'kvcli cluster status --wait', or undo it\n"
      "with 'kvcli cluster abort' while it is in stage 1.");
  return ExitCode::error;
}

/// Returns whether a change that could not begin needs only time: no other is under way, and it waits for no lost node.
bool only_cleanup_remains(api::Client& client) {
  const api::Result<api::Status> status = client.status();
  const auto blocks = [](const api::Problem& problem) { return problem.what.contains("cannot begin"); };
  return status && status->ready && !status->change && status->partitions_below_quorum == 0 &&
         std::ranges::none_of(status->problems, blocks);
}

/// With --wait, waits until the change can begin. Without, waits only for the cleanup after an earlier change.
api::Result<api::ChangeReport> begin(api::Client& client, const ChangeArguments& arguments, bool& has_waited) {
  const auto deadline = std::chrono::steady_clock::now() + cleanup_patience;
  const auto waits = [&] {
    return arguments.wait || (std::chrono::steady_clock::now() < deadline && only_cleanup_remains(client));
  };
  const auto judge = [&](const api::Result<api::ChangeReport>& begun) -> std::optional<PollAgain> {
    if (begun || begun.error().code != api::ErrorCode::not_ready || !waits()) return std::nullopt;
    has_waited = true;
    return PollAgain{500ms, "Waits: " + begun.error().message};  // A node that is just starting says so at once.
  };
  return poll_until([&] { return client.change(arguments.change); }, judge);
}

void tell_begun(const Session& session, const Change& change, const api::ChangeReport& begun) {
  if (session.settings.format == Format::json) return print_json(json_of(begun));
  if (change.kind == Kind::abort) return print_line(fmt::format("Aborted: ring {}.", begun.epoch));
  const bool only_drops =
      !begun.moves.empty() && std::ranges::all_of(begun.moves, [](const auto& move) { return move.to.empty(); });
  print_line(begun.moving == 0 ? fmt::format("Done: ring {}, nothing moves.", begun.epoch)
                               : fmt::format("Begun: ring {}, {} replicas of partitions {}.", begun.epoch, begun.moving,
                                             only_drops ? "are dropped" : "move"));
  tell_further_changes(begun);
  tell_warnings(begun);
}

ExitCode wait_for_end(const Session& session, api::Client& client, const Change& change,
                      const api::ChangeReport& begun) {
  std::fflush(stdout);
  std::vector<std::string> leaving;
  for (std::size_t i = 0; i < change.nodes.size(); ++i)
    if (!comes(change, i)) leaving.push_back(change.nodes[i]);
  const auto end = Watch(session, client, std::move(leaving)).run();
  if (!end) return report(end.error());
  if (!*end) return tell_interrupted();
  say(fmt::format("The ring is settled: ring {}.", (*end)->epoch));
  if (change.kind == Kind::replicas) return check_replica_count(client, change.replicas);
  return came_to_be(**end, change, begun) ? ExitCode::ok : ExitCode::error;
}

}  // namespace

ExitCode change_ring(Session& session, api::Client& client, const ChangeArguments& named) {
  auto numeric = numeric_peers(session, named.change.nodes);
  if (!numeric) return report(numeric.error());
  ChangeArguments arguments = named;
  arguments.change.nodes = *std::move(numeric);
  const bool dry = arguments.change.dry_run;
  if ((arguments.change.force || arguments.change.kind == Kind::recover) && !dry)
    if (const ExitCode agreed = confirm_force(client, session, arguments); agreed != ExitCode::ok) return agreed;
  bool has_waited = false;
  const api::Result<api::ChangeReport> report = begin(client, arguments, has_waited);
  // An attempt that had to wait has invited the node, which may then join without a further one.
  if (!report && has_waited && arguments.wait && !dry && arguments.change.kind == Kind::join &&
      report.error().message.ends_with("is a member already"))
    return wait_for_end(session, client, arguments.change, {});
  if (!report) return report_change(report.error());
  if (dry) {
    tell_report(session, *report);
    if (!report->may_be_lost.empty()) say("What may be lost: " + report->may_be_lost);
    const bool refused = !report->warnings.empty() && report->warnings.front().starts_with("this change would be refused");
    return refused && !arguments.change.skip_checks ? ExitCode::error : ExitCode::ok;
  }
  tell_begun(session, arguments.change, *report);
  if (arguments.wait) return wait_for_end(session, client, arguments.change, *report);
  if (report->moving > 0) say("It continues in the background: watch it with 'kvcli cluster status --wait'.");
  return ExitCode::ok;
}

ExitCode wait_until_settled(Session& session, api::Client& client) {
  const auto end = Watch(session, client).run();
  if (!end) return report(end.error());
  return *end ? ExitCode::ok : tell_interrupted();
}

}  // namespace starling::cli
