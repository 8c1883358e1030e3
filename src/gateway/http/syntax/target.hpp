#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "base/error.hpp"

namespace starling::gateway::http {

/// A request target such as "/v1/kv/a%2Fb?r=1", parsed.
struct Target {
  std::string authority;  ///< of the absolute form
  std::string path;       ///< not decoded, so that %2F is not taken for a slash
  std::map<std::string, Bytes> query;
};

Result<Target> read_target(std::string_view text);
Result<Bytes> decode_percent(std::string_view text);

}  // namespace starling::gateway::http
