#include "kvcli/security/security_status.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "kvcli/output/member_words.hpp"

namespace starling::cli {
namespace {

/// Returns the member's settings, if it has reported them.
const api::Security* security_of(const api::Member& member, const api::Status& status) {
  const auto& security = member.self && status.security ? status.security : member.security;
  return security && (member.in_ring || member.self) ? &*security : nullptr;
}

bool is_local_only(const api::Member& member) {
  const auto is_local = [](std::string_view address) {
    return address.empty() || address.starts_with("127.") || address.starts_with("[::1]:") ||
           address.starts_with("localhost:");
  };
  return is_local(member.client_address) && is_local(member.peer_address);
}

std::string describe_security(const api::Security& security) {
  if (security.key_fingerprints.empty()) return security.mode + ", no cluster key";
  return fmt::format("{}, {} {}", security.mode, security.key_fingerprints.size() == 1 ? "key" : "keys",
                     fmt::join(security.key_fingerprints, " and "));
}

bool can_finish_upgrade(const api::Status& status) {
  const auto self = std::ranges::find_if(status.members, &api::Member::self);
  return status.epoch > 0 && status.security && status.upgrade_pending && self != status.members.end() &&
         std::ranges::all_of(status.members, [&](const api::Member& member) {
           return !member.in_ring || (member.state == "alive" && member.release == self->release &&
                                      security_of(member, status) != nullptr);
         });
}

}  // namespace

std::string plain_warning(const api::Status& status) {
  std::vector<std::string> names;
  for (const api::Member& member : status.members)
    if (const api::Security* security = security_of(member, status))
      if (security->mode == "mixed" || (security->mode == "open" && !is_local_only(member)))
        names.push_back(name_of(status.members, member.id));
  if (names.empty()) return "";
  return fmt::format("plain connections are allowed on {}: whoever reaches a port can read, write and administer",
                     fmt::join(names, ", "));
}

std::vector<std::string> security_summary(const api::Status& status) {
  std::map<std::string, std::vector<std::string>> names_by_settings;
  std::vector<std::string> unknown;
  api::Security total;
  bool has_key = false;
  for (const api::Member& member : status.members) {
    const api::Security* security = security_of(member, status);
    if (security == nullptr) {
      if (member.in_ring) unknown.push_back(name_of(status.members, member.id));
      continue;
    }
    names_by_settings[describe_security(*security)].push_back(name_of(status.members, member.id));
    total.plain_clients += security->plain_clients;
    total.plain_peers += security->plain_peers;
    has_key |= !security->key_fingerprints.empty();
  }
  std::vector<std::string> groups;
  groups.reserve(names_by_settings.size() + 1);
  for (const auto& [settings, names] : names_by_settings)
    groups.push_back(names_by_settings.size() == 1 ? settings
                                                   : fmt::format("{} on {}", settings, fmt::join(names, ", ")));
  if (groups.empty()) return {};
  if (has_key && !unknown.empty()) groups.push_back(fmt::format("not reported by {}", fmt::join(unknown, ", ")));
  std::vector<std::string> paragraphs{fmt::format("Security: {}.", fmt::join(groups, "; "))};
  if (const std::string warning = plain_warning(status); !warning.empty())
    paragraphs.back() += fmt::format(
        "\nWarning: {}.\nPlain connections: {} of clients (open, or closed in the last minute or two), {} of peers.\n  "
        "→ {}",
        warning, total.plain_clients, total.plain_peers,
        has_key ? "when all nodes have the key and no plain connection is left, remove listen.insecure and reload"
                : "create a key with 'kvcli security init FILE', and name it in each node's security.cluster_key");
  if (can_finish_upgrade(status))
    paragraphs.push_back(fmt::format(
        "All members run the new release, and the upgrade is not finished: there can be no {} yet.\n"
        "  → when you no longer need the way back, run 'kvcli cluster upgrade finish'",
        status.upgrade_finished
            ? "atomic items (nor, after 0.4.0, watches, lock queues, compression, Redis scripts or collections)"
            : "users, expiry or atomic keys"));
  return paragraphs;
}

}  // namespace starling::cli
