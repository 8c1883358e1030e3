#include <map>

#include "kvcli/cluster/commands.hpp"
#include "kvcli/cluster/peer_names.hpp"
#include "kvcli/cluster/poll.hpp"
#include "kvcli/output/json_of.hpp"

namespace starling::cli {
namespace {

using StepResult = api::Result<api::ReconcileReport>;

/// Has a client for each of the session's nodes, because members and other nodes answer differently.
class Reconciler {
 public:
  Reconciler(Session& session, const ReconcileArguments& arguments) : session_(session), arguments_(arguments) {}

  /// Returns the first answer of a member, or else the most telling one. A blocked step goes to all nodes, so that
  /// each shows it in its status.
  StepResult step() {
    const auto wanted = numeric_peers(session_, arguments_.nodes);
    if (!wanted) return std::unexpected(wanted.error());
    std::optional<StepResult> best;
    for (const std::string& node : session_.settings.nodes) {
      StepResult result = ask(node, *wanted);
      if (result && (result->changed || (result->member && result->state != "blocked"))) return result;
      if (!best || rank(result) > rank(*best)) best = std::move(result);
    }
    return best.value();
  }

 private:
  static int rank(const StepResult& result) { return result ? 1 + int{result->member} : 0; }

  StepResult ask(const std::string& node, const std::vector<std::string>& wanted) {
    if (!clients_.contains(node)) {
      auto opened = api::Client::open(session_.client_options({node}));
      if (!opened) return std::unexpected(opened.error());
      clients_.emplace(node, *std::move(opened));
    }
    api::Client& client = clients_.at(node);
    StepResult result =
        with_services(client, wanted).and_then([&](auto all) { return client.reconcile(all, arguments_.options); });
    // A client stays with its cluster. Only --watch goes on with a new one, once no member of the old one answers.
    const bool is_gone = !result && result.error().code == api::ErrorCode::connection_lost &&
                         result.error().outcome == api::Outcome::refused;
    if (is_gone && arguments_.watch) clients_.erase(node);
    return result;
  }

  Session& session_;
  const ReconcileArguments& arguments_;
  std::map<std::string, api::Client> clients_;
};

std::string step_text(const StepResult& result) {
  if (!result) return "Cannot tell: " + result.error().message;
  const char* state = result->state == "reconciled" ? "Reconciled" : result->state == "blocked" ? "Blocked" : "Waiting";
  return state + (": " + result->message) + '.';
}

bool ends_waiting(const StepResult& result) {
  if (result) return result->state == "reconciled";
  return exit_code_of(result.error()) == ExitCode::denied || result.error().code == api::ErrorCode::unsupported;
}

}  // namespace

ExitCode reconcile(Session& session, api::Client&, const ReconcileArguments& arguments) {
  Reconciler reconciler(session, arguments);
  const auto judge = [&](const StepResult& step) -> std::optional<PollAgain> {
    const bool waits = arguments.watch || (arguments.wait && !ends_waiting(step));
    if (!waits) return std::nullopt;
    return PollAgain{std::chrono::milliseconds(ends_waiting(step) ? 5000 : 700), step_text(step)};
  };
  const StepResult result = poll_until([&] { return reconciler.step(); }, judge);
  if (!result) {
    say(step_text(result));
    return exit_code_of(result.error());
  }

  if (session.settings.format == Format::json)
    print_json(json_of(*result));
  else
    print_line(step_text(result));
  const bool could_go_on = arguments.options.dry_run && result->member && result->state != "blocked";
  return result->state == "reconciled" || could_go_on ? ExitCode::ok : ExitCode::unavailable;
}

}  // namespace starling::cli
