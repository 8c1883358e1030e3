#include "kvcli/shell/shell.hpp"

#include <fmt/format.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <expected>
#include <iostream>
#include <optional>
#include <sstream>

#include "base/printable.hpp"
#include "base/utf8.hpp"
#include "kvcli/completion/completion.hpp"
#include "kvcli/output/output.hpp"
#include "kvcli/parsing/run_line.hpp"
#include "kvcli/shell/prompt.hpp"
#include "kvcli/shell/shell_words.hpp"
#include "os/text_encoding.hpp"

namespace starling::cli {
namespace {

using Words = std::vector<std::string>;

ExitCode run_words(Session& session, MakeGrammar grammar, Words words) {
  ExitCode exit_code = ExitCode::ok;
  run_line(*grammar(session, exit_code), exit_code, std::move(words));
  return exit_code;
}

/// In a process of its own, so that ctrl-C ends the command and not the shell, which ignores it.
ExitCode run_words_apart(Session& session, MakeGrammar grammar, Words words) {
  const pid_t child = fork();
  if (child < 0) return run_words(session, grammar, std::move(words));
  if (child == 0) {
    std::signal(SIGINT, SIG_DFL);
    _exit(static_cast<int>(run_words(session, grammar, std::move(words))));
  }
  int status = 0;
  while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  if (WIFEXITED(status)) return static_cast<ExitCode>(WEXITSTATUS(status));
  say("");
  return ExitCode::error;
}

/// With a client of its own, which is gone when the next command begins.
Words complete(const Settings& settings, MakeGrammar grammar, const Words& words) {
  Session session;
  session.settings = settings;
  ExitCode ignored{};
  Words matches;
  for (const Candidate& each : candidates(*grammar(session, ignored), session, words).words)
    matches.push_back(each.word);
  if (words.size() == 1)
    for (const char* own : {"help", "exit"})
      if (std::string_view(own).starts_with(words.front())) matches.emplace_back(own);
  return matches;
}

/// Lines from standard input, at a prompt if that is a terminal.
class Lines {
 public:
  Lines(const Settings& settings, MakeGrammar grammar) {
    if (isatty(STDIN_FILENO) != 1) return;
    std::signal(SIGINT, SIG_IGN);
    say("Starling's shell. 'help' lists the commands, tab completes them, ctrl-D leaves.");
    prompt_.emplace([&settings, grammar](const Words& words) { return complete(settings, grammar, words); });
  }

  bool prompted() const { return prompt_.has_value(); }
  std::size_t number() const { return number_; }  ///< of the last one, from 1
  std::optional<std::string> next(const std::string& bucket) {
    ++number_;
    if (prompt_) return prompt_->next(bucket.empty() ? "starling> " : "starling:" + printable(bucket) + "> ");
    std::string line;
    return std::getline(std::cin, line) ? std::optional(line) : std::nullopt;
  }

 private:
  std::optional<Prompt> prompt_;
  std::size_t number_{};
};

/// A script's first line tells how an editor has saved it.
std::expected<void, std::string> take_mark_off(std::string& line) {
  const auto saved = os::detect_encoding(line);
  if (!saved) return std::unexpected(saved.error());
  if (saved->encoding != os::Encoding::bytes) return std::unexpected("the text is UTF-16: save it as UTF-8");
  line.erase(0, saved->mark_bytes);
  return {};
}

}  // namespace

void add_use_command(const Builder& build) {
  auto bucket = std::make_shared<std::string>();
  CLI::App* use = build.command(build.app, "use", "Change the bucket of the following commands", [build, bucket] {
    build.session.settings.bucket = *bucket;
    build.session.settings.bucket_chosen = true;
    return ExitCode::ok;
  });
  use->add_option("bucket", *bucket, "The bucket; '' is the default bucket")->required();
}

ExitCode run_shell(Session& session, MakeGrammar grammar) {
  Lines lines(session.settings, grammar);
  ExitCode last_failed = ExitCode::ok;
  while (std::optional<std::string> line = lines.next(session.settings.bucket)) {
    if (lines.number() == 1) {
      if (const auto read = take_mark_off(*line); !read) return report_usage(read.error());
    }
    if (!lines.prompted() && !is_utf8(*line))
      say(fmt::format("line {} is not UTF-8: its bytes are taken as they are. Save text as UTF-8", lines.number()));
    if (const std::size_t begin = line->find_first_not_of(" \t"); begin != line->npos && (*line)[begin] == '#')
      continue;
    auto words = words_of(*line);
    if (words == Words{}) continue;
    if (words == Words{"exit"} || words == Words{"quit"}) break;
    std::string command;
    std::istringstream(words ? words->front() : *line) >> command;
    // A child process could not change this one's bucket.
    const auto run = lines.prompted() && command != "use" ? run_words_apart : run_words;
    const ExitCode code = words ? run(session, grammar, *std::move(words)) : report_usage(words.error());
    if (code == ExitCode::ok) continue;
    if (command == "use" && !lines.prompted())
      return report_usage(fmt::format("stopped at line {}: the rest would run in the wrong bucket", lines.number()));
    last_failed = code;
  }
  if (!lines.prompted() && std::ferror(stdin) != 0)
    return report({api::ErrorCode::invalid, {}, "standard input cannot be read"});
  return last_failed;
}

}  // namespace starling::cli
