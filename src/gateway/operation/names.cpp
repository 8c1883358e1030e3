#include "gateway/operation/names.hpp"

#include <utility>

#include "protocol/results/policy.hpp"
#include "protocol/table.hpp"

namespace starling::gateway {

std::string quoted(BytesView bytes) {
  constexpr std::size_t length_max = 60;
  std::string text = "'";
  for (const char byte : bytes.substr(0, length_max)) text += byte >= ' ' && byte <= '~' ? byte : '?';
  return text + (bytes.size() > length_max ? "...'" : "'");
}

std::string_view conflicts_name(bool replace) { return protocol::results::Conflicts::words[replace ? 1 : 0]; }

std::string_view compression_name(bool compress) { return protocol::compression.choices[compress ? 0 : 1]; }

std::string level_name(QuorumLevel level) {
  constexpr std::array names{"default", "one", "quorum", "all"};
  if (level.kind == QuorumLevel::Kind::number) return std::to_string(level.number);
  return names.at(std::to_underlying(level.kind));
}

}  // namespace starling::gateway
