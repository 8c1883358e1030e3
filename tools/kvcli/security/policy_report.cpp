#include "kvcli/security/policy_report.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace starling::cli {

ExitCode report_policy_error(const api::Error& error, std::string_view check) {
  const bool in_doubt = error.outcome == api::Outcome::in_doubt;
  // The common advice for these is about keys and quorums.
  if (!in_doubt && error.code != api::ErrorCode::unavailable) return report(error);
  say(fmt::format("kvcli: {} ({})", error.message, api::name_of(error.code)));
  say(in_doubt ? fmt::format("The change may or may not have been made: check with '{}'.", check)
               : "Nothing was changed. 'kvcli status' tells which members are missing.");
  return exit_code_of(error);
}

ExitCode report_file_error(const backup::Failure& failure) {
  say("kvcli: " + failure.error.message);
  return failure.kind == backup::Failure::Kind::usage ? ExitCode::usage : ExitCode::error;
}

void print_policy_report(const Session& session, const api::PolicyReport& report, std::string_view summary,
                         const documents::PolicySubject& subject) {
  session.settings.format == Format::json ? print_as<documents::PolicyReport>(subject, report) : print_line(summary);
  std::fflush(stdout);
  for (const std::string& warning : report.warnings) say("Warning: " + warning);
  say_unaware(report);
}

void say_unaware(const api::PolicyReport& report) {
  if (report.unaware.empty()) return;
  say(fmt::format("Not confirmed by {}. The change takes effect there when contact with the other members returns.",
                  fmt::join(report.unaware, ", ")));
}

}  // namespace starling::cli
