#include "kvcli/completion/known_names.hpp"

#include <algorithm>
#include <set>

#include "kvcli/output/member_words.hpp"
#include "kvcli/security/grant_words.hpp"
#include "kvcli/session/pages.hpp"
#include "starling/atomic.hpp"
#include "starling/buckets.hpp"
#include "starling/collection.hpp"

namespace starling::cli {
namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

/// Short, because the user is waiting at the tab key.
constexpr auto wait_max = 400ms;
constexpr std::size_t offered_max = 200;

api::Client* client_of(Session& session) {
  session.settings.timeout = wait_max;
  const auto client = session.client();
  return client ? *client : nullptr;
}

api::Status status_of(Session& session) {
  api::Client* client = client_of(session);
  if (client == nullptr) return {};
  api::Status status = client->status().value_or(api::Status{});
  std::ranges::sort(status.members, comes_before);
  return status;
}

template <class KeySpace>
std::vector<Candidate> scanned_keys(Session& session, const std::string& begun) {
  api::Client* client = client_of(session);
  if (client == nullptr) return {};
  KeySpace space(*client);
  std::vector<Candidate> found;
  const auto end = Clock::now() + wait_max;
  api::ScanOptions options{.bucket = session.settings.bucket, .prefix = begun, .keys_only = true, .timeout = wait_max};
  for (const auto& page : Pages(options, [&](const auto& next) { return space.scan(next); })) {
    if (!page) break;
    for (const auto& item : page->items)
      if (found.size() < offered_max) found.push_back({item.key, ""});
    if (found.size() >= offered_max || Clock::now() >= end) break;
  }
  std::ranges::sort(found, {}, &Candidate::word);
  return found;
}

}  // namespace

std::vector<Candidate> members(Session& session) {
  std::vector<Candidate> found;
  std::multiset<std::string> machines;
  for (const api::Member& member : status_of(session).members) {
    if (!member.in_ring) continue;
    found.push_back({member.name.empty() ? member.id : member.name, member.state});
    if (!member.machine.empty()) machines.insert(member.machine);
    if (machines.count(member.machine) == 2) found.push_back({member.machine, "machine"});
  }
  return found;
}

std::vector<Candidate> newcomers(Session& session) {
  std::vector<Candidate> found;
  for (const api::WaitingJoiner& node : status_of(session).waiting)
    found.push_back({node.name.empty() ? node.id : node.name, "waiting to join"});
  return found;
}

std::vector<Candidate> client_addresses(Session& session) {
  std::vector<Candidate> found;
  for (const api::Member& member : status_of(session).members)
    if (member.in_ring && !member.client_address.empty()) found.push_back({member.client_address, member.name});
  return found;
}

std::vector<Candidate> site_names(Session& session) {
  std::vector<Candidate> found;
  for (const api::LinkStatus& link : status_of(session).links)
    if (std::ranges::count(found, link.name, &Candidate::word) == 0) found.push_back({link.name, link.state});
  return found;
}

std::vector<Candidate> user_names(Session& session) {
  api::Client* client = client_of(session);
  if (client == nullptr) return {};
  std::vector<Candidate> found;
  for (const api::User& user : api::Users(*client).list().value_or(std::vector<api::User>()))
    found.push_back({user.name, grant_flags(user.grants)});
  return found;
}

std::vector<Candidate> keys(Session& session, const std::string& begun) {
  return scanned_keys<api::Client&>(session, begun);
}

std::vector<Candidate> atomic_keys(Session& session, const std::string& begun) {
  return scanned_keys<api::AtomicKeys>(session, begun);
}

std::vector<Candidate> collection_names(Session& session, const std::string& begun) {
  api::Client* client = client_of(session);
  if (client == nullptr) return {};
  std::vector<Candidate> found;
  std::set<std::string> seen;
  api::Pager pager(*client, {.bucket = session.settings.bucket, .keys_only = true, .items = true});
  for (const auto end = Clock::now() + wait_max; !pager.done() && Clock::now() < end;) {
    const auto page = pager.next();
    if (!page) break;
    for (const api::ScanItem& item : page->items)
      if (found.size() < offered_max && item.collection.starts_with(begun) && seen.insert(item.collection).second)
        found.push_back({item.collection, ""});
  }
  std::ranges::sort(found, {}, &Candidate::word);
  return found;
}

std::vector<Candidate> sort_keys(Session& session, const std::string& collection, const std::string& begun) {
  api::Client* client = client_of(session);
  if (client == nullptr) return {};
  const api::QueryOptions options{
      .bucket = session.settings.bucket, .prefix = begun, .limit = offered_max, .keys_only = true};
  std::vector<Candidate> found;
  if (const auto page = client->collection(collection).query(options))
    for (const api::ScanItem& item : page->items) found.push_back({item.key, ""});
  return found;
}

std::vector<Candidate> bucket_names(Session& session) {
  api::Client* client = client_of(session);
  if (client == nullptr) return {};
  std::vector<Candidate> found;
  if (const auto listed = api::Buckets(*client).sizes())
    for (const api::BucketInfo& bucket : listed->buckets)
      if (!bucket.name.empty()) found.push_back({bucket.name, ""});
  return found;
}

}  // namespace starling::cli
