#include "kvcli/cluster/commands.hpp"
#include "kvcli/cluster/peer_names.hpp"
#include "kvcli/cluster/poll.hpp"
#include "kvcli/output/json_of.hpp"

namespace starling::cli {

namespace {

/// Returns why the stop has to wait, or nothing if it is safe or waiting cannot help.
std::optional<std::string> reason_to_wait(const api::Result<api::StopVerdict>& verdict) {
  if (verdict)
    return verdict->safe || verdict->reason.ends_with("--allow-outage") ? std::nullopt : std::optional(verdict->reason);
  using enum api::ErrorCode;
  const api::ErrorCode code = verdict.error().code;
  const bool passes = code == not_ready || code == unavailable || code == timed_out || code == connection_lost;
  return passes ? std::optional(verdict.error().message) : std::nullopt;
}

}  // namespace

ExitCode can_stop(Session& session, api::Client& client, const CanStopArguments& arguments) {
  if (session.settings.r.kind != api::Level::Kind::standard || session.settings.w.kind != api::Level::Kind::standard)
    return report_usage("can-stop goes by the default levels of the nodes and buckets: omit -r and -w");
  const auto nodes = numeric_peers(session, arguments.nodes);
  if (!nodes) return report(nodes.error());
  const auto judge = [&](const api::Result<api::StopVerdict>& answer) -> std::optional<PollAgain> {
    const auto reason = reason_to_wait(answer);
    if (!arguments.wait || !reason) return std::nullopt;
    return PollAgain{std::chrono::seconds(1), "Waits: " + *reason};
  };
  const auto ask = [&] {
    return with_services(client, *nodes).and_then([&](auto all) {
      return client.can_stop(all, arguments.allow_outage);
    });
  };
  const auto verdict = poll_until(ask, judge);
  if (!verdict) return report(verdict.error());

  if (session.settings.format == Format::json)
    print_json(json_of(*verdict));
  else if (!verdict->safe)
    print_line("Not safe: " + verdict->reason + ".");
  else
    print_line(arguments.allow_outage ? "All other members are healthy." : "Safe: every key keeps its quorum.");
  for (const std::string& warning : verdict->warnings) say("Warning: " + warning);
  return verdict->safe ? ExitCode::ok : ExitCode::unavailable;
}

}  // namespace starling::cli
