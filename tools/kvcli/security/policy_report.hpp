#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "backup/environment.hpp"
#include "kvcli/documents/administration.hpp"
#include "kvcli/output/exit_code.hpp"
#include "kvcli/output/output.hpp"
#include "kvcli/session/session.hpp"

/// Prints the outcomes of the commands about users, keys and the upgrade.
namespace starling::cli {

/// Reports a failed change. `check` is the command that shows whether a change in doubt was made.
ExitCode report_policy_error(const api::Error& error, std::string_view check = "kvcli user list");
ExitCode report_file_error(const backup::Failure& failure);

/// Prints `summary`, or the subject and the report as JSON.
void print_policy_report(const Session& session, const api::PolicyReport& report, std::string_view summary,
                         const documents::PolicySubject& subject = {});
/// Names the members that have not confirmed a change, on standard error.
void say_unaware(const api::PolicyReport& report);

}  // namespace starling::cli
