#include <fmt/format.h>
#include <fmt/ranges.h>

#include "backup/backup.hpp"
#include "backup/saved_users.hpp"

namespace starling::backup {
namespace {

/// Returns why missing users are not added, or an empty string if they are.
std::string_view reason_to_skip_users(const RestoreOptions& options, bool same_cluster, bool has_users) {
  if (options.users) return "";
  if (same_cluster) return "they were removed from this cluster since the backup";
  if (has_users) return "this cluster has users of its own";
  if (!options.has_everything()) return "only a part of the backup was selected";
  return "";
}

/// Returns whether the caller or the cluster cannot manage users at all. That fails a restore only with --users.
bool refuses_users(const api::Error& error) {
  using enum api::ErrorCode;
  return error.code == denied || error.code == unauthenticated || error.code == unsupported;
}

/// Reports a group of users, like "2 users restored: ann, bob".
void note_users(Observer& observer, const std::vector<std::string>& names, std::string_view fate) {
  if (!names.empty()) observer.note(fmt::format("{} {}: {}", count_users(names.size()), fate, fmt::join(names, ", ")));
}

/// Adds users one by one, and stops at a failure that would repeat for the others.
Outcome<> add_users(const Environment& environment, const std::vector<api::User>& missing,
                    std::vector<std::string>& added) {
  Outcome<> outcome;
  std::vector<std::string> unaware;
  for (const api::User& user : missing) {
    if (environment.observer.cancelled()) return local_error("interrupted");
    auto report = api::Users(environment.client).add(user);
    if (report) {
      added.push_back(user.name);
      unaware = std::move(report->unaware);
      continue;
    }
    outcome = cluster_error(report.error());
    if (report.error().code != api::ErrorCode::invalid) break;
  }
  if (!unaware.empty())
    environment.observer.note(fmt::format("not confirmed by {}: the users cannot log in there until contact returns",
                                          fmt::join(unaware, ", ")));
  return outcome;
}

}  // namespace

Outcome<> restore_users(const Environment& environment, const Metadata& metadata, const RestoreOptions& options,
                        const std::string& cluster) {
  Observer& observer = environment.observer;
  if (metadata.users == 0) {
    observer.note("the backup has no users");
    return {};
  }
  const auto none_restored = [&](const Failure& failure) -> Outcome<> {
    const bool by_design = failure.kind == Failure::Kind::cluster && refuses_users(failure.error) && !options.users;
    observer.note(
        fmt::format("{} not restored{}", count_users(metadata.users), by_design ? ": " + failure.error.message : ""));
    return by_design ? Outcome<>() : std::unexpected(failure);
  };
  if (options.users == false) {
    observer.note(count_users(metadata.users) + " not restored, because of --no-users");
    return {};
  }
  auto saved = load_users(options.directory, metadata);
  if (!saved) return none_restored(saved.error());
  const auto present = api::Users(environment.client).list(outage_timeout);
  if (!present) return none_restored(cluster_error(present.error()).error());

  std::vector<api::User> missing;
  std::vector<std::string> same, different, added, left_out;
  for (api::User& user : *saved) {
    const auto found = std::ranges::find(*present, user.name, &api::User::name);
    if (found == present->end())
      missing.push_back(std::move(user));
    else
      (*found == user ? same : different).push_back(user.name);
  }
  std::string_view reason = reason_to_skip_users(options, metadata.cluster == cluster, !present->empty());
  if (reason.empty() && options.dry_run)
    for (const api::User& user : missing) added.push_back(user.name);
  Outcome<> outcome = reason.empty() && !options.dry_run ? add_users(environment, missing, added) : Outcome<>();
  if (!outcome && outcome.error().error.code == api::ErrorCode::denied) {
    reason = "the caller lacks the role admin";
    if (!options.users) outcome = {};
  }
  for (const api::User& user : missing)
    if (!std::ranges::contains(added, user.name)) left_out.push_back(user.name);
  note_users(observer, added, options.dry_run ? "would be restored" : "restored");
  note_users(observer, same, "there already");
  note_users(observer, different, "there already with another token or other grants, and not changed");
  note_users(observer, left_out, reason.empty() ? "not restored" : fmt::format("not restored, because {}", reason));
  if (!left_out.empty())
    observer.note("To add them with their saved tokens, repeat the restore as admin with --users.");
  return outcome;
}

}  // namespace starling::backup
