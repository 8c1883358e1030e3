#include "runtime/auth/audit_log.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <ctime>
#include <nlohmann/json.hpp>

#include "base/printable.hpp"

namespace starling::runtime {

namespace {

nlohmann::ordered_json audit_entry(std::string_view event) {
  return {{"time", fmt::format("{:%Y-%m-%dT%H:%M:%S}Z", fmt::gmtime(std::time(nullptr)))}, {"event", event}};
}

}  // namespace

Result<std::ofstream> AuditLog::open(const std::filesystem::path& path) {
  std::ofstream file;
  if (!path.empty()) file.open(path, std::ios::app);
  if (file) return file;
  return fail(ErrorCode::invalid,
              fmt::format("security.audit_log {}: cannot open it: {}", path.native(), std::strerror(errno)));
}

void AuditLog::record(const gateway::AuditEvent& event, Instant now) {
  using Kind = gateway::AuditEvent::Kind;
  if (event.kind == Kind::login_failed) ++failed_logins_;
  if (event.kind == Kind::denied) ++denials_;
  const bool is_action = event.kind == Kind::requested || event.kind == Kind::succeeded || event.kind == Kind::failed;
  if (!is_action && !(event.user.empty() ? anonymous_ : logged_in_).admit(now)) return;

  auto entry = audit_entry(name_of(event.kind));
  for (const auto& [name, value] : {std::pair{"user", event.user}, std::pair{"remote", event.remote},
                                    std::pair{"method", event.method}, std::pair{"subject", event.subject}})
    if (!value.empty()) entry[name] = printable(value);
  if (event.error) entry["error"] = name_of(*event.error);
  write(entry.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace));
}

void AuditLog::tick(Instant now) {
  const std::uint64_t count = anonymous_.take_suppressed(now) + logged_in_.take_suppressed(now);
  if (count == 0) return;
  auto entry = audit_entry("suppressed");
  entry["count"] = count;
  write(entry.dump());
}

/// Falls back to the node's log if the file cannot be written.
void AuditLog::write(const std::string& line) {
  if (file_.is_open() && file_ << line << '\n' << std::flush) return;
  file_.clear();
  log_.audit(line);
}

}  // namespace starling::runtime
