#pragma once

#include <fmt/format.h>

#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "client/waiting.hpp"
#include "kvcli/output/exit_code.hpp"
#include "kvcli/output/output.hpp"

/// What `item watch` and `feed read` share.
namespace starling::cli {

/// Returns the position in the file, or without a path that in `text`. It is empty if there is none yet.
api::Result<std::string> load_position(const std::string& path, std::string text = {});
/// Flushes the output and then writes the file, if there is a path, so that an interrupted command misses nothing.
ExitCode save_position(const std::string& path, std::string_view position);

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
