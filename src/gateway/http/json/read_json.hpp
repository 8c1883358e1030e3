#pragma once

#include <string_view>

#include "base/error.hpp"
#include "gateway/http/json/json.hpp"

namespace starling::gateway::http {

inline constexpr std::size_t json_depth_max = 8;
/// Finding a member of an object takes linear time.
inline constexpr std::size_t json_members_max = 64;
/// Enough for a batch. The node does nothing else while it parses.
inline constexpr std::size_t json_parts_max = 32 * 1024;

/// Parses the JSON documents of one request, which share json_parts_max.
class JsonReader {
 public:
  /// Fails with `malformed` for bad syntax, and with `invalid` beyond a limit. Messages begin with `what`.
  Result<Json> read(BytesView text, std::string_view what);

 private:
  std::size_t parts_ = 0;
};

}  // namespace starling::gateway::http
