#include "runtime/config/reload.hpp"

#include <fmt/format.h>

#include "runtime/config/live_settings.hpp"
#include "security/secret.hpp"

namespace starling::runtime {

void Reload::run() {
  if (const auto reopened = file_.reopen()) {
    if (*reopened)
      log_.announce(fmt::format("reopened the log file {}", **reopened));
    else
      log_.error(reopened->error().message);
  }
  const auto refuse = [this](const Error& error) {
    log_.error("the configuration cannot be reloaded, and nothing is changed: " +
               security::hide_secrets(error.message));
  };
  const auto wanted = read_();
  if (!wanted) return refuse(wanted.error());
  auto update = update_settings(current_, *wanted);
  if (update.messages.empty()) return log_.announce("the configuration has been read again: nothing has changed");
  if (const auto applied = apply_(update.settings); !applied) return refuse(applied.error());
  current_ = std::move(update.settings);
  log_.write_as(current_.log.level, current_.log.format);
  for (const std::string& message : update.messages) log_.announce(message);
}

}  // namespace starling::runtime
