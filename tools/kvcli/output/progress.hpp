#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace starling::cli {

/// How far something has come, on standard error: a bar that is drawn again and again on a terminal,
/// elsewhere a plain line now and then.
class Progress {
 public:
  /// `what` is counted: "comparisons". Nothing is shown of what takes less than `quiet`.
  explicit Progress(std::string what, std::chrono::milliseconds quiet = {});

  /// `more` is said after the count.
  void show(std::size_t done, std::size_t all, std::string_view more = {});
  /// Where the end is not known as a number: `share` from 0 to 1, or none; `words` say how much it is.
  void show_share(std::optional<double> share, std::string_view words);
  /// Makes room for other words.
  void clear();

 private:
  using Clock = std::chrono::steady_clock;

  /// Not more often than eyes can follow.
  bool is_due(bool complete);
  void draw(std::optional<double> share, std::string_view words) const;

  std::string what_;
  bool on_terminal_;
  Clock::time_point next_;
  bool complete_{};  ///< as it was shown last
};

}  // namespace starling::cli
