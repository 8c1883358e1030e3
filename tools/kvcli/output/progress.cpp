#include "kvcli/output/progress.hpp"

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>

#include "base/printable.hpp"
#include "kvcli/output/output.hpp"

namespace starling::cli {
namespace {

using namespace std::chrono_literals;

constexpr int bar_width = 20;
constexpr std::size_t terminal_columns = 80;  ///< of one that does not say
constexpr auto on_terminal_every = 100ms;
constexpr auto in_lines_every = 5s;

std::size_t columns() {
  winsize size{};
  return ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 1 ? size.ws_col : terminal_columns;
}

}  // namespace

Progress::Progress(std::string what, std::chrono::milliseconds quiet)
    : what_(std::move(what)), on_terminal_(isatty(STDERR_FILENO) != 0), next_(Clock::now() + quiet) {}

bool Progress::is_due(bool complete) {
  const auto now = Clock::now();
  if (now < next_ && (!complete || complete_)) return false;
  complete_ = complete;
  next_ = now + (on_terminal_ ? Clock::duration(on_terminal_every) : Clock::duration(in_lines_every));
  return true;
}

void Progress::draw(std::optional<double> share, std::string_view words) const {
  if (!on_terminal_) return say(words);
  std::string line = printable(words);
  if (share) {
    const auto filled = static_cast<int>(bar_width * std::clamp(*share, 0.0, 1.0));
    line = fmt::format("[{:#<{}}{:.<{}}] {}", "", filled, "", bar_width - filled, line);
  }
  // A line that wraps could not be drawn over.
  line.resize(std::min(line.size(), columns() - 1));
  say_bytes("\r" + line + "\033[K");
}

void Progress::show(std::size_t done, std::size_t all, std::string_view more) {
  if (!is_due(done >= all)) return;
  draw(static_cast<double>(done) / static_cast<double>(std::max<std::size_t>(all, 1)),
       fmt::format("{} of {} {}{}", done, all, what_, more));
}

void Progress::show_share(std::optional<double> share, std::string_view words) {
  if (!is_due(false)) return;
  draw(share, share ? fmt::format("{:.0f} %, {}", 100 * *share, words) : std::string(words));
}

void Progress::clear() {
  if (on_terminal_) say_bytes("\r\033[K");
}

}  // namespace starling::cli
