#include "kvcli/shell/prompt.hpp"

#include <editline/readline.h>
#include <langinfo.h>
#include <termios.h>
#include <unistd.h>

#include <clocale>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <string_view>

#include "kvcli/output/output.hpp"
#include "kvcli/session/state_directory.hpp"

namespace starling::cli {
namespace {

constexpr int history_lines_max = 1000;
constexpr int ctrl_c = 3;
constexpr const char* word_breaks = " \t";

/// Writes the history in place, and undoes libedit's change of the file's mode.
void save_history(const std::filesystem::path& path) {
  std::error_code absent;
  const auto before = std::filesystem::status(path, absent);
  write_history(path.c_str());
  if (!absent) std::filesystem::permissions(path, before.permissions(), absent);
}

/// Returns an empty path, which disables history, if there is no home directory.
std::filesystem::path history_file() {
  const std::filesystem::path directory = state_directory();
  return directory.empty() ? directory : directory / "kvcli_history";
}

/// Selects the user's locale or else UTF-8, because libedit drops characters outside the locale.
void set_locale() {
  std::setlocale(LC_CTYPE, "");
  if (std::string_view(nl_langinfo(CODESET)) == "ANSI_X3.4-1968") std::setlocale(LC_CTYPE, "C.UTF-8");
}

// Global, because libedit's callbacks take no user data.
Prompt::Complete complete_line;
bool dropped;

std::vector<std::string> words_before(int end) {
  std::vector<std::string> words;
  std::string_view line(rl_line_buffer, static_cast<std::size_t>(end));
  for (;;) {
    line.remove_prefix(std::min(line.find_first_not_of(word_breaks), line.size()));
    const std::size_t length = std::min(line.find_first_of(word_breaks), line.size());
    words.emplace_back(line.substr(0, length));
    if (length == line.size()) return words;
    line.remove_prefix(length);
  }
}

/// Returns the next match, which libedit frees.
char* next_match(const char*, int state) {
  static std::vector<std::string> matches;
  static std::size_t at;
  if (state == 0) {
    matches = complete_line(words_before(rl_point));
    at = 0;
  }
  return at < matches.size() ? strdup(matches[at++].c_str()) : nullptr;
}

char** complete(const char* begun, int, int) {
  rl_attempted_completion_over = 1;  // no file names
  return rl_completion_matches(begun, next_match);
}

int drop_line(int, int) {
  dropped = true;
  rl_done = 1;
  return 0;
}

/// Makes Ctrl-C an ordinary key while a line is read, because libedit keeps reading after a signal.
class InterruptKey {
 public:
  InterruptKey() {
    if (tcgetattr(STDIN_FILENO, &before_) != 0) return;
    termios without = before_;
    without.c_cc[VINTR] = _POSIX_VDISABLE;
    tcsetattr(STDIN_FILENO, TCSADRAIN, &without);
  }
  ~InterruptKey() { tcsetattr(STDIN_FILENO, TCSADRAIN, &before_); }
  InterruptKey(const InterruptKey&) = delete;
  InterruptKey& operator=(const InterruptKey&) = delete;

 private:
  termios before_{};
};

}  // namespace

Prompt::Prompt(Complete complete_words) : history_(history_file()) {
  complete_line = std::move(complete_words);
  set_locale();
  rl_initialize();
  rl_add_defun("drop-line", drop_line, ctrl_c);
  rl_attempted_completion_function = complete;
  rl_completer_word_break_characters = const_cast<char*>(word_breaks);  // libedit only reads it
  using_history();
  stifle_history(history_lines_max);
  read_history(history_.c_str());
}

std::optional<std::string> Prompt::next(const std::string& prompt) const {
  for (;;) {
    dropped = false;
    const InterruptKey key;
    const std::unique_ptr<char, void (*)(void*)> line(readline(prompt.c_str()), std::free);
    if (!line) {
      say(dropped ? "^C" : "");
      if (!dropped) return std::nullopt;
      continue;
    }
    if (*line) {
      add_history(line.get());
      if (!history_.empty()) save_history(history_);
    }
    return line.get();
  }
}

}  // namespace starling::cli
