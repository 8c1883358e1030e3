#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/time.hpp"
#include "port/notice.hpp"

namespace starling::runtime {

/// Bounds the log lines that a node writes once per peer, such as "was found". In each period, the first few peers keep
/// all their lines and the others share a summary, so a small cluster loses none. Warnings are never held back.
class PeerLogLimit {
 public:
  static constexpr std::size_t peers_max = 8;
  static constexpr Duration period = 30s;

  /// Returns whether the notice gets its own line; otherwise counts it for the summary.
  bool admit(const port::Notice& notice);
  /// Returns the summary at the end of a period that had omissions. Call it periodically.
  std::optional<std::string> take_summary(Instant now);

 private:
  Instant begun_;
  std::set<NodeId> named_;
  std::map<port::NoticeKind, std::uint64_t> omitted_;
};

}  // namespace starling::runtime
