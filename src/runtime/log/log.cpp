#include "runtime/log/log.hpp"

#include <fmt/format.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include <nlohmann/json.hpp>

#include "base/printable.hpp"
#include "runtime/loop/wall_time.hpp"

namespace starling::runtime {

namespace {

std::string line_label;

spdlog::level::level_enum to_spdlog(port::Severity severity) {
  switch (severity) {
    case port::Severity::count: return spdlog::level::trace;
    case port::Severity::debug: return spdlog::level::debug;
    case port::Severity::info: return spdlog::level::info;
    case port::Severity::warning: return spdlog::level::warn;
    case port::Severity::error: return spdlog::level::err;
  }
  return spdlog::level::info;
}

std::string_view name_of(port::Severity severity) {
  const auto name = spdlog::level::to_string_view(to_spdlog(severity));
  return {name.data(), name.size()};
}

}  // namespace

void label_log_lines(std::string_view name) { line_label = fmt::format("[{}] ", printable(name)); }

Log::Log(port::Severity level, LogFormat format, std::string node)
    : level_(level),
      format_(format),
      node_(std::move(node)),
      logger_(std::make_unique<spdlog::logger>("starling", std::make_shared<spdlog::sinks::stderr_sink_mt>())) {
  logger_->set_level(spdlog::level::trace);  // write() decides
  write_as(level, format);
}

Log::~Log() { logger_->flush(); }

void Log::write_as(port::Severity level, LogFormat format) {
  level_ = level;
  format_ = format;
  logger_->set_pattern(format == LogFormat::json ? "%v" : "%Y-%m-%d %H:%M:%S.%e %-7l %v");
}

void Log::notice(const port::Notice& notice) {
  const auto index = static_cast<std::size_t>(notice.kind);
  counts_[index] += notice.times;
  if (notice.severity == port::Severity::count || notice.severity < level_) return;
  if (level_ > port::Severity::debug && !peer_lines_.admit(notice)) return;
  write(notice.severity, port::name_of(notice.kind), sentence_of(notice), notice.about);
}

void Log::tick(Instant now) {
  if (const auto summary = peer_lines_.take_summary(now)) info(*summary);
}

std::vector<std::pair<std::string, std::uint64_t>> Log::counts() const {
  std::vector<std::pair<std::string, std::uint64_t>> named;
  for (std::size_t i = 0; i < counts_.size(); ++i)
    if (counts_[i] != 0) named.emplace_back(port::name_of(static_cast<port::NoticeKind>(i)), counts_[i]);
  return named;
}

void Log::audit(std::string_view json) {
  if (format_ == LogFormat::text)
    return logger_->log(spdlog::level::info, fmt::format("{}audit: {}", line_label, json));
  logger_->log(spdlog::level::info,
               fmt::format(R"({{"unix_ms":{},"level":"info","node":"{}","kind":"audit","message":"audit","audit":{}}})",
                           wall_time().unix_ms, node_, json));
}

void Log::write(port::Severity severity, std::string_view kind, std::string_view sentence, NodeId about) {
  if (severity >= level_) write_line(severity, kind, sentence, about);
}

void Log::write_line(port::Severity severity, std::string_view kind, std::string_view plain, NodeId about) {
  const auto level = to_spdlog(severity);
  const std::string sentence = name_of_ ? with_names(plain, name_of_) : std::string(plain);
  if (format_ == LogFormat::text) {
    logger_->log(level, line_label + printable(sentence));
    return;
  }
  nlohmann::ordered_json line{{"unix_ms", wall_time().unix_ms}, {"level", name_of(severity)}, {"node", node_}};
  if (!kind.empty()) line["kind"] = kind;
  if (about) line["about"] = to_string(about);
  line["message"] = sentence;
  // Bytes of strangers may be quoted in a sentence, and need not be UTF-8.
  logger_->log(level, printable_json(line.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace)));
}

}  // namespace starling::runtime
