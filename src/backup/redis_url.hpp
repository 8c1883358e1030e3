#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/host_port.hpp"

namespace starling::backup {

struct RedisUrl {
  bool tls{};
  HostPort address{};
  std::string user{}, password{};
  std::optional<std::int64_t> database{};
};

/// Parses redis[s]://[USER[:PASSWORD]@]HOST[:PORT][/DATABASE]. Errors quote no part of it, which might be the password.
Result<RedisUrl> parse_redis_url(std::string_view text);

}  // namespace starling::backup
