#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "port/notice.hpp"
#include "runtime/log/peer_log_limit.hpp"
#include "runtime/log/sentences.hpp"

namespace spdlog {
class logger;
}

namespace starling::runtime {

enum class LogFormat : std::uint8_t { text, json };

/// Begins each line of text that this process logs with the name of its node, because several nodes share the log.
void label_log_lines(std::string_view name);

/// What operators read, on stderr. The core's notices arrive as data: here they become a line and
/// a count.
class Log {
 public:
  /// `level`: the least severe that is written; `node`: named in every line of JSON.
  Log(port::Severity level, LogFormat format, std::string node);
  ~Log();

  void debug(std::string_view sentence) { write(port::Severity::debug, {}, sentence); }
  void info(std::string_view sentence) { write(port::Severity::info, {}, sentence); }
  void warning(std::string_view sentence) { write(port::Severity::warning, {}, sentence); }
  void error(std::string_view sentence) { write(port::Severity::error, {}, sentence); }
  void notice(const port::Notice& notice);
  /// Writes the summary of omitted notices when it is due. Call it periodically.
  void tick(Instant now);
  /// Written whatever the level is: what programs and people wait for.
  void announce(std::string_view sentence) { write_line(port::Severity::info, {}, sentence); }
  /// Writes a JSON object whatever the level: after "audit: " in text, as the member `audit` in JSON.
  void audit(std::string_view json);

  /// What is written from here on, and how.
  void write_as(port::Severity level, LogFormat format);
  /// From now on nodes are written by their names.
  void name_nodes_by(NameOf name_of) { name_of_ = std::move(name_of); }

  /// How often each kind of notice came, for those that came at all.
  std::vector<std::pair<std::string, std::uint64_t>> counts() const;

 private:
  void write(port::Severity severity, std::string_view kind, std::string_view sentence, NodeId about = {});
  void write_line(port::Severity severity, std::string_view kind, std::string_view sentence, NodeId about = {});

  port::Severity level_;
  LogFormat format_;
  std::string node_;
  NameOf name_of_;
  PeerLogLimit peer_lines_;
  std::unique_ptr<spdlog::logger> logger_;
  std::array<std::uint64_t, 1U << 8 * sizeof(port::NoticeKind)> counts_{};
};

}  // namespace starling::runtime
