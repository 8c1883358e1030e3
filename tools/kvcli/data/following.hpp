#pragma once

#include <fmt/format.h>

#include <cstdio>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "client/waiting.hpp"
#include "kvcli/output/exit_code.hpp"
#include "kvcli/output/output.hpp"
#include "kvcli/parsing/grammar_builder.hpp"

/// What `item watch` and `feed read` share.
namespace starling::cli {

using OpenFile = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

/// Where the batches go, and where their position is kept.
struct Delivery {
  struct Start {
    std::string position;  ///< empty if there is none yet
    /// Keeps other runs from the position file. The program inherits it, because it may outlive kvcli, and would then
    /// apply an old batch after a newer one.
    OpenFile lock{nullptr, std::fclose};
  };

  /// Adds the flags, and returns that of the file.
  CLI::Option* add_options(CLI::App& command);

  /// Finds the position in the file, or without one in `text`. Warns if the file will get ahead of a pipe.
  api::Result<Start> begin(std::string text) const;
  ExitCode save(std::string_view position) const;
  /// Hands on the lines that `print` prints, and then saves their position. Runs no program unless `has_news`.
  ExitCode deliver(const std::function<void()>& print, bool has_news, std::string_view position) const;

  std::string position_file;
  std::vector<std::string> program;  ///< gets each batch on standard input; empty: standard output gets them
  bool prints_positions{};
};

/// Explains Delivery in the help.
inline constexpr std::string_view delivery_help = R"(

After '--', name a program to run for each batch. It gets the lines on standard input, and the position is saved only
if it exits with 0. Otherwise kvcli exits with its status, and the next run repeats the batch. A pipe is not as safe,
because kvcli cannot know what its reader has handled. So write a pipeline as -- bash -o pipefail -c 'A | B', or let
the reader store the lines of --positions itself.)";

/// Repeats `poll` through an outage, and reports the start and the end of that.
auto poll_through_outage(std::string_view reader, std::string_view source, const auto& poll) {
  for (bool in_outage = false;; std::this_thread::sleep_for(client::outage_pause)) {
    auto result = poll();
    if (result && in_outage) say(fmt::format("the {} has resumed", reader));
    if (result || !client::is_outage(result.error())) return result;
    if (!std::exchange(in_outage, true))
      say(fmt::format("the {} cannot read the {}, and keeps trying: {} ({})", reader, source, result.error().message,
                      api::name_of(result.error().code)));
  }
}

}  // namespace starling::cli
