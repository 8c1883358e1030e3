#include "security/file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>

namespace starling::security {

Result<std::string> read_small_file(const std::string& path) {
  constexpr std::size_t bytes_max = 1024 * 1024;
  const auto unreadable = [](int error) {
    return fail(error == ENOENT ? ErrorCode::not_found : ErrorCode::invalid,
                "cannot be read: " + std::generic_category().message(error));
  };
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return unreadable(errno);
  std::string text;
  std::array<char, 4096> block{};
  int error = 0;
  while (error == 0 && text.size() <= bytes_max) {
    const ssize_t count = read(file, block.data(), block.size());
    if (count == 0) break;
    if (count > 0) text.append(block.data(), static_cast<std::size_t>(count));
    if (count < 0 && errno != EINTR) error = errno;
  }
  close(file);
  if (error != 0) return unreadable(error);
  if (text.size() > bytes_max) return fail(ErrorCode::invalid, "is larger than 1 MiB; check the path");
  return text;
}

}  // namespace starling::security
