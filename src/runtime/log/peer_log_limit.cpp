#include "runtime/log/peer_log_limit.hpp"

#include <fmt/format.h>

#include <utility>

namespace starling::runtime {

bool PeerLogLimit::admit(const port::Notice& notice) {
  if (notice.severity != port::Severity::info || !notice.about) return true;
  if (named_.size() < peers_max) named_.insert(notice.about);
  if (named_.contains(notice.about)) return true;
  ++omitted_[notice.kind];
  return false;
}

std::optional<std::string> PeerLogLimit::take_summary(Instant now) {
  if (named_.empty()) begun_ = now;
  if (now - begun_ < period) return std::nullopt;
  begun_ = now;
  named_.clear();
  if (omitted_.empty()) return std::nullopt;
  std::string counts;
  for (const auto& [kind, times] : std::exchange(omitted_, {}))
    counts += fmt::format("{}{} {}", counts.empty() ? "" : ", ", times, port::name_of(kind));
  return fmt::format("events about further nodes in the last {} s: {}. See 'kvcli status', or set log.level to debug",
                     period / 1s, counts);
}

}  // namespace starling::runtime
