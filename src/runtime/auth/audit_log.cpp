#include "runtime/auth/audit_log.hpp"

#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <ctime>
#include <nlohmann/json.hpp>

#include "base/printable.hpp"
#include "protocol/table.hpp"

namespace starling::runtime {

namespace {

constexpr Duration refusal_window = 10s;
constexpr std::size_t refusals_max = 20;
constexpr Duration use_window = 1min;
constexpr std::size_t uses_max = 1000;

/// Escapes U+2028 to U+202E in JSON: some readers split lines there, and terminals reverse text.
std::string escape_layout(std::string json) {
  for (std::size_t at = 0; (at = json.find("\xe2\x80", at)) != std::string::npos; ++at)
    if (const auto last = static_cast<unsigned char>(json[at + 2]); last >= 0xa8 && last <= 0xae)
      json.replace(at, 3, fmt::format("\\u20{:02x}", last - 0x80));
  return json;
}

bool is_administrative_change(const gateway::AuditEvent& event) {
  using enum gateway::AuditEvent::Kind;
  if (event.kind == policy_changed) return true;
  if (event.kind != requested && event.kind != succeeded && event.kind != failed) return false;
  const protocol::Method* method = protocol::find_method(event.method);
  return method != nullptr && method->writes();
}

}  // namespace

Result<AuditLog::File> AuditLog::open(const std::filesystem::path& path) {
  if (path.empty()) return File();
  std::FILE* file = std::fopen(path.c_str(), "ae");
  if (file == nullptr)
    return fail(ErrorCode::invalid,
                fmt::format("security.audit_log {}: cannot open it: {}", path.native(), std::strerror(errno)));
  fcntl(fileno(file), F_SETFL, O_APPEND | O_NONBLOCK);  // a pipe that nobody reads must not stop the node
  return File(file, std::fclose);
}

void AuditLog::record(const gateway::AuditEvent& event, Instant now) {
  if (event.kind == Kind::login_failed) ++failed_logins_;
  if (event.kind == Kind::denied) ++denials_;
  if (is_administrative_change(event) || admit(event, now)) write(event);
}

/// Of ordinary use, the first event with the same details is written. Of the rest, the first few of a window are.
bool AuditLog::admit(const gateway::AuditEvent& event, Instant now) {
  const bool is_use = event.kind >= Kind::logged_in;
  const Window fresh{now + (is_use ? use_window : refusal_window)};
  Window& window = windows_.try_emplace({std::string(event.user), event.kind}, fresh).first->second;
  if (!is_use && ++window.events <= refusals_max) return true;

  const Details details(event.remote.substr(0, event.remote.rfind(':')), event.method, event.subject, event.prefix);
  const bool is_new = !window.suppressed.contains(details);
  const bool fits = !is_new || window.suppressed.size() < (is_use ? uses_max : refusals_max);
  const bool is_written = is_use && is_new && fits;
  window.suppressed[fits ? details : Details()] += is_written ? 0 : 1;
  return is_written;
}

void AuditLog::tick(Instant now) {
  std::erase_if(windows_, [&](const auto& entry) {
    const auto& [user, kind] = entry.first;
    if (now < entry.second.ends) return false;
    for (const auto& [details, count] : entry.second.suppressed)
      if (const auto& [host, method, subject, prefix] = details; count > 0)
        write({kind, user, host, method, subject, {}, prefix}, count);
    return true;
  });
}

/// Falls back to the node's log if the file cannot be written.
void AuditLog::write(const gateway::AuditEvent& event, std::uint64_t suppressed) {
  nlohmann::ordered_json entry{{"time", fmt::format("{:%Y-%m-%dT%H:%M:%S}Z", fmt::gmtime(std::time(nullptr)))},
                               {"event", suppressed > 0 ? "suppressed" : name_of(event.kind)}};
  if (suppressed > 0) {
    entry["of"] = name_of(event.kind);
    entry["count"] = suppressed;
  }
  for (const auto& [name, value] :
       {std::pair{"user", event.user}, std::pair{"remote", event.remote}, std::pair{"method", event.method},
        std::pair{"subject", event.subject}, std::pair{"prefix", event.prefix}})
    if (!value.empty()) entry[name] = printable(value);
  if (event.kind == gateway::AuditEvent::Kind::policy_changed) entry["remote"] = "";  // programs expect the field
  if (event.error) entry["error"] = name_of(*event.error);
  const std::string json = escape_layout(entry.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace));
  const std::string line = (torn_ ? "\n" : "") + json + "\n";
  const ssize_t written = file_ ? ::write(fileno(file_.get()), line.data(), line.size()) : 0;
  if (written > 0) torn_ = written < std::ssize(line);
  if (written < std::ssize(line)) log_.audit(json);
}

}  // namespace starling::runtime
