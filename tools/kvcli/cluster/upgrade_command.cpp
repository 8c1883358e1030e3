#include <algorithm>
#include <cstring>

#include "kvcli/cluster/commands.hpp"
#include "kvcli/output/agreement.hpp"
#include "kvcli/security/policy_report.hpp"

namespace starling::cli {
namespace {

/// Such a node would answer only for the upgrade to its own release.
bool answered_by_older_member(const api::Status& status) {
  const auto self = std::ranges::find_if(status.members, &api::Member::self);
  return self != status.members.end() && std::ranges::any_of(status.members, [&](const api::Member& member) {
           return member.in_ring && strverscmp(member.release.c_str(), self->release.c_str()) > 0;
         });
}

}  // namespace

ExitCode finish_upgrade(Session& session, api::Client& client, bool yes) {
  const auto status = client.status();
  if (!status) return report(status.error());
  if (answered_by_older_member(*status)) {
    say("kvcli: the node runs an older release than other members: upgrade every member first");
    return ExitCode::error;
  }
  if (status->upgrade_pending) {
    say(status->upgrade_finished
            ? "Finishing the upgrade enables the features that older releases cannot read: safe retries of racing\n"
              "overwrites, and of atomic writes that change nothing, erasure, and the buckets and workers of\n"
              "consumers. After 0.5.0 it also enables atomic items and links,\n"
              "and after 0.4.0 watches, lock queues, Redis scripts and collections, compression, and safe voting."
            : "Finishing the upgrade enables the features that older releases cannot read: users, expiry, "
              "overwrite,\nbucket defaults and atomic keys.");
    say("It is one-way: afterwards older programs refuse the data directories and cannot join the cluster.");
    if (const ExitCode agreed = yes ? ExitCode::ok : ask_to_go_on(); agreed != ExitCode::ok) return agreed;
  }
  const auto finished = client.finish_upgrade();
  if (!finished && finished.error().code == api::ErrorCode::unsupported && !status->security) {
    say("kvcli: the node runs an older release: upgrade every member first");
    return ExitCode::error;
  }
  if (!finished) return report_policy_error(finished.error(), "kvcli status");
  print_policy_report(session, *finished,
                      finished->changed ? "The upgrade is finished." : "The upgrade was finished already.");
  return ExitCode::ok;
}

}  // namespace starling::cli
