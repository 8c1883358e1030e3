#include "kvcli/session/state_directory.hpp"

#include <cstdlib>
#include <system_error>

namespace starling::cli {

std::filesystem::path state_directory() {
  const char* state = std::getenv("XDG_STATE_HOME");
  const char* home = std::getenv("HOME");
  if (!state && !home) return {};
  const std::filesystem::path directory =
      (state ? std::filesystem::path(state) : std::filesystem::path(home) / ".local/state") / "starling";
  std::error_code ignored;  // kvcli also works without saved state
  std::filesystem::create_directories(directory, ignored);
  return directory;
}

}  // namespace starling::cli
