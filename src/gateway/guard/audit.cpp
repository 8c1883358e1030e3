#include "gateway/guard/audit.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "gateway/guard/policy_audit.hpp"
#include "gateway/operation/names.hpp"

namespace starling::gateway {
namespace {

constexpr std::size_t audit_subject_bytes_max = 512;

bool is_audited(const Method& method) { return method.permission == Permission::admin || method.manages_users; }

/// Returns the change, as in "sessions conflicts=latest ttl_ms=60000".
std::string summary_of(const ring::BucketChange& change) {
  std::string text = change.bucket;
  if (change.replace) text += fmt::format(" conflicts={}", conflicts_name(*change.replace));
  if (change.ttl_ms) text += fmt::format(" ttl_ms={}", *change.ttl_ms);
  if (change.r) text += " r=" + level_name(*change.r);
  if (change.w) text += " w=" + level_name(*change.w);
  if (change.compress) text += fmt::format(" compression={}", compression_name(*change.compress));
  if (change.atomic_items) text += *change.atomic_items ? " items=atomic" : " items=plain";
  return text;
}

std::string summary_of(const ring::SitesChange& change) {
  std::string text = change.name;
  if (change.scope == ring::SitesChange::Scope::link) text += " direction=from";
  if (change.scope == ring::SitesChange::Scope::consumer) text += " direction=to";
  if (!change.user.empty()) text += " user=" + change.user;
  return text;
}

/// Returns the arguments of a command that asks another site, without the login.
std::vector<std::string> link_arguments(const port::ClientRequest& request) {
  std::vector<std::string> words;
  if (const auto* add = std::get_if<port::LinkAddRequest>(&request)) {
    words.push_back(add->name);
    if (!add->home.empty()) words.push_back("home=" + add->home);
    if (add->force) words.emplace_back("force");
    for (const std::string& address : add->endpoint.addresses) words.push_back(address);
  } else if (const auto* resume = std::get_if<port::LinkResumeRequest>(&request)) {
    words.push_back(summary_of(ring::SitesChange{.name = resume->name, .scope = resume->scope}));
    if (resume->force) words.emplace_back("force");
  } else if (const auto* verify = std::get_if<port::LinkVerifyRequest>(&request)) {
    words.push_back(verify->name);
    if (verify->repair) words.emplace_back("repair");
  } else if (const auto* promote = std::get_if<port::PromoteRequest>(&request)) {
    if (promote->force) words.emplace_back("force");
    if (promote->all) words.emplace_back("all");
    if (!promote->from.empty()) words.push_back("from=" + promote->from);
    for (const Bytes& bucket : promote->buckets) words.push_back("bucket=" + bucket);
  }
  return words;
}

std::string audit_subject(const Action& action) {
  if (const auto* abort = std::get_if<op::UploadsAbort>(&action))
    return to_hex(abort->upload.begun.unix_ms) + to_hex(abort->upload.chance);
  const auto* direct = std::get_if<op::Direct>(&action);
  if (direct == nullptr) return {};
  if (const auto* policy = std::get_if<port::PolicyRequest>(&direct->request)) {
    const ring::PolicyChange& change = policy->change;
    if (change.sites) return summary_of(*change.sites);
    return change.kind == ring::PolicyChange::Kind::set_bucket ? summary_of(change.bucket) : grants_of(change.user);
  }
  std::vector<std::string> words = link_arguments(direct->request);
  if (const auto* init = std::get_if<port::InitRequest>(&direct->request))
    for (const Address& peer : init->peers) words.push_back(to_string(peer));
  if (const auto* change = std::get_if<port::ChangeRequest>(&direct->request)) {
    if (change->dry_run) words.emplace_back("dry_run");
    if (change->force) words.emplace_back("force");
    for (const port::NodeName& node : change->nodes) words.push_back(node.words);
  }
  return fmt::format("{}", fmt::join(words, " "));
}

/// Names no key, and no prefix that an application lists.
void audit_bulk_access(const Guard& guard, const Call& call, const Action& action) {
  using Kind = AuditEvent::Kind;
  const Method& method = *call.method;
  if (const auto* scan = std::get_if<op::Scan>(&action)) {
    const bool exports = !call.options.keys_only && scan->prefix.empty();
    if (exports || !guard.user().empty())
      guard.audit(exports ? Kind::export_all : Kind::scan, method.name, named_bucket(*scan).value_or(""));
  } else if (const auto* named = std::get_if<op::Audit>(&action)) {
    guard.audit(named->clears ? Kind::clear : Kind::import, {}, named->bucket, {},
                BytesView(named->prefix).substr(0, audit_subject_bytes_max));
  } else if (const auto* deletion = std::get_if<op::DeleteRange>(&action)) {
    const ring::ItemNames names = ring::split_item(deletion->range.collection).value();
    guard.audit(Kind::clear, method.name, names.bucket, {}, names.collection.substr(0, audit_subject_bytes_max));
  } else if (const auto* feed = std::get_if<op::ReadFeed>(&action)) {
    guard.audit(call.options.keys_only ? Kind::scan : Kind::export_all, method.name, named_bucket(*feed).value_or(""));
  } else if (method.permission == Permission::link) {
    guard.audit(Kind::export_all, method.name);
  } else if (method.permission == Permission::backup) {
    const auto* direct = std::get_if<op::Direct>(&action);
    const bool ends_backup = direct != nullptr && std::holds_alternative<port::BackupFinishedRequest>(direct->request);
    guard.audit(method.writes() && !ends_backup ? Kind::restore : Kind::backup, method.name);
  }
}

}  // namespace

void audit_request(const Guard& guard, Call& call, const Action& action) {
  if (!is_audited(*call.method)) return audit_bulk_access(guard, call, action);
  call.subject = audit_subject(action).substr(0, audit_subject_bytes_max);
  if (call.method->polled) return;
  guard.audit(AuditEvent::Kind::requested, call.method->name, call.subject);
}

void audit_result(const Guard& guard, const Call& call, const Outcome& outcome) {
  if (!is_audited(*call.method)) return;
  if (const auto* failure = std::get_if<port::Failure>(&outcome))
    return guard.audit(AuditEvent::Kind::failed, call.method->name, call.subject, failure->error.code);
  if (const auto* step = std::get_if<port::ReconcileReply>(&outcome); step != nullptr && !step->changed) return;
  guard.audit(AuditEvent::Kind::succeeded, call.method->name, call.subject);
}

}  // namespace starling::gateway
