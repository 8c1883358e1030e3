#include "runtime/config/reload.hpp"

#include <fmt/format.h>

#include "runtime/config/live_settings.hpp"

namespace starling::runtime {

void Reload::run() {
  if (const auto reopened = file_.reopen()) {
    if (*reopened)
      log_.announce(fmt::format("the log goes on in {}", **reopened));
    else
      log_.error(reopened->error().message);
  }
  const auto wanted = read_();
  if (!wanted)
    return log_.error("the configuration cannot be taken over, and nothing is changed: " + wanted.error().message);
  auto taken = take_over(in_force_, *wanted);
  if (taken.words.empty()) return log_.announce("the configuration has been read again: nothing has changed");
  in_force_ = std::move(taken.settings);
  log_.write_as(in_force_.log.level, in_force_.log.format);
  take_over_(in_force_);
  for (const std::string& sentence : taken.words) log_.announce(sentence);
}

}  // namespace starling::runtime
