#include "kvcli/data/following.hpp"

#include <spawn.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <fstream>

#include "backup/private_file.hpp"
#include "base/base64.hpp"

namespace starling::cli {
namespace {

ExitCode report_invalid(std::string message) { return report({api::ErrorCode::invalid, {}, std::move(message)}); }

mode_t type_of_output() {
  struct stat status {};
  return fstat(STDOUT_FILENO, &status) == 0 ? status.st_mode & S_IFMT : 0;
}

/// A file in memory spares both sides the care that a pipe needs.
OpenFile file_in_memory() { return {fdopen(memfd_create("batch", MFD_CLOEXEC), "w+"), std::fclose}; }

/// Copies a program's output into the pipe on standard output. In `-- filter | indexer`, the changes are in there.
bool forward_to_pipe(std::FILE* output) {
  static bool has_warned = false;
  if (std::fseek(output, 0, SEEK_SET) != 0) return false;
  std::array<char, 16 * 1024> buffer{};
  while (const std::size_t size = std::fread(buffer.data(), 1, buffer.size(), output)) {
    if (!std::exchange(has_warned, true))
      say("kvcli: the position does not wait for the reader of this pipe. If that reader handles the changes, its "
          "crash loses some: write \"-- bash -o pipefail -c 'A | B'\" in place of '-- A | B'");
    if (std::fwrite(buffer.data(), 1, size, stdout) != size) return false;
  }
  return std::ferror(output) == 0 && flush_output();
}

/// Runs the program with `input` on its standard input.
ExitCode run_program(std::vector<std::string> words, std::string_view input) {
  const auto cannot_run = [&](int error) {
    return report_invalid(fmt::format("'{}' cannot be run: {}", words.front(), std::strerror(error)));
  };
  const OpenFile file = file_in_memory(), output = file_in_memory();
  if (!file || !output || std::fwrite(input.data(), 1, input.size(), file.get()) != input.size() ||
      std::fflush(file.get()) != 0 || lseek(fileno(file.get()), 0, SEEK_SET) != 0)
    return cannot_run(errno);

  std::vector<char*> arguments;
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, fileno(file.get()), STDIN_FILENO);
  if (type_of_output() == S_IFIFO) posix_spawn_file_actions_adddup2(&actions, fileno(output.get()), STDOUT_FILENO);
  std::signal(SIGCHLD, SIG_DFL);  // if the parent has ignored it, there would be no status to wait for
  pid_t child = 0;
  const int error = posix_spawnp(&child, arguments.front(), &actions, nullptr, arguments.data(), environ);
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return cannot_run(error);

  int status = 0;
  while (waitpid(child, &status, 0) < 0)
    if (errno != EINTR) return cannot_run(errno);
  if (!forward_to_pipe(output.get())) return report_invalid("standard output cannot be written");
  const int code = WIFEXITED(status) ? WEXITSTATUS(status) : status_of_signals + WTERMSIG(status);
  if (code != 0)
    say(fmt::format("kvcli: '{}' has failed with status {}, so the position stays before this batch", words.front(),
                    code));
  return static_cast<ExitCode>(code);
}

}  // namespace

CLI::Option* Delivery::add_options(CLI::App& command) {
  CLI::Option* file = command.add_option("--position-file", position_file,
                                         "Save the position here, and resume from it, even with --from-now");
  refuse_empty_value(file->type_name("FILE"));
  command.add_flag("--positions", prints_positions, "Print the position after each batch, for --position");
  command.add_option("program", program, "After '--': a program that handles each batch, and its arguments")
      ->check([&command](const std::string&) {
        return std::ranges::count(command.remaining(), "--") > 0 ? "" : "write '--' before a program that is to run";
      });
  return file;
}

api::Result<Delivery::Start> Delivery::begin(std::string text) const {
  Start start;
  if (!position_file.empty() && !program.empty()) {
    const std::string path = backup::follow_links(position_file) + ".lock";
    start.lock.reset(std::fopen(path.c_str(), "a"));
    if (!start.lock || flock(fileno(start.lock.get()), LOCK_EX | LOCK_NB) != 0)
      return api::Error{api::ErrorCode::invalid,
                        {},
                        errno == EWOULDBLOCK
                            ? position_file + " is in use by another run, or by its program: let that end first"
                            : fmt::format("{} cannot be locked: {}", path, std::strerror(errno))};
  }
  if (!position_file.empty()) {
    std::ifstream file(position_file);
    std::string more;
    // Another kind of file must not pass for an empty one, and be overwritten.
    if (file ? file >> text >> more || file.bad() : errno != ENOENT)
      return api::Error{
          api::ErrorCode::invalid, {}, position_file + " cannot be read as a position: name another file"};
    if (program.empty() && (type_of_output() == S_IFIFO || type_of_output() == S_IFSOCK))
      say("kvcli: the position is saved before the reader of this pipe has handled the changes, so its crash loses "
          "some. To be safe, write '-- PROGRAM' in place of '| PROGRAM', or \"-- bash -o pipefail -c 'A | B'\" for "
          "several");
  }
  auto position = from_base64(text);
  if (!position)
    return api::Error{api::ErrorCode::invalid, {}, "the position is not base64: take it from an earlier run"};
  start.position = *std::move(position);
  return start;
}

ExitCode Delivery::deliver(const std::function<void()>& print, bool has_news, std::string_view position) const {
  if (program.empty()) {
    print();
    // After a power cut, the position must not be ahead of a file with the output.
    const bool must_sync = has_news && !position_file.empty() && type_of_output() == S_IFREG;
    if (!flush_output() || (must_sync && fdatasync(STDOUT_FILENO) != 0 && errno != EINVAL))
      return report_invalid("standard output cannot be written");
  } else if (has_news) {
    if (const ExitCode code = run_program(program, capture_output(print)); code != ExitCode::ok) return code;
  }
  return save(position);
}

ExitCode Delivery::save(std::string_view position) const {
  if (position_file.empty()) return ExitCode::ok;
  const auto saved = backup::rewrite_file(position_file, to_base64(position) + '\n');
  return saved ? ExitCode::ok : report_invalid(saved.error().error.message);
}

}  // namespace starling::cli
