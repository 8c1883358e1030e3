#include "security/random.hpp"

#include <sys/random.h>

#include <array>
#include <cerrno>

#include "base/base64.hpp"
#include "base/ensure.hpp"

namespace starling::security {

void fill_random(std::span<std::uint8_t> bytes) {
  while (!bytes.empty()) {
    const ssize_t count = getrandom(bytes.data(), bytes.size(), 0);
    ensure(count > 0 || errno == EINTR, "the system provides no random bytes: getrandom() failed");
    if (count > 0) bytes = bytes.subspan(static_cast<std::size_t>(count));
  }
}

std::string generate_token() {
  std::array<std::uint8_t, 32> bytes{};
  fill_random(bytes);
  return token_from(bytes);
}

std::string token_from(std::span<const std::uint8_t, 32> bytes) {
  return "stl_" + to_base64url({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

}  // namespace starling::security
