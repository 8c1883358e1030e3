#include "backup/redis_url.hpp"

#include <algorithm>
#include <charconv>

#include "redis/encoding/words.hpp"

namespace starling::backup {
namespace {

/// Decodes %XX. Any other percent sign stands for itself.
std::string percent_decoded(std::string_view text) {
  std::string decoded;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const std::string_view digits = text.substr(i + 1, 2);
    unsigned char byte{};
    const bool escaped = text[i] == '%' && digits.size() == 2 &&
                         std::from_chars(digits.begin(), digits.end(), byte, 16).ptr == digits.end();
    decoded += escaped ? static_cast<char>(byte) : text[i];
    if (escaped) i += 2;
  }
  return decoded;
}

}  // namespace

Result<RedisUrl> parse_redis_url(std::string_view text) {
  const auto refuse = [](const std::string& fault) {
    return fail(ErrorCode::invalid,
                "the URL " + fault + ": write redis://[USER:PASSWORD@]HOST[:PORT][/DATABASE], or rediss:// for TLS");
  };
  RedisUrl url{.tls = text.starts_with("rediss://")};
  if (!url.tls && !text.starts_with("redis://")) return refuse("has no known scheme");
  text.remove_prefix(text.find("//") + 2);
  if (const std::size_t at = text.rfind('@'); at != text.npos) {
    const std::size_t colon = std::min(text.find(':'), at);
    url.user = percent_decoded(text.substr(0, colon));
    if (colon < at) url.password = percent_decoded(text.substr(colon + 1, at - colon - 1));
    text.remove_prefix(at + 1);
  }
  if (text.contains('?')) return refuse("takes no query");
  std::string host(text.substr(0, text.find('/')));
  if (text.size() > host.size() + 1) {
    url.database = redis::to_integer(text.substr(host.size() + 1));
    if (url.database.value_or(-1) < 0) return refuse("has a database that is not a number");
  }
  if (!host.contains(':') || host.ends_with(']')) host += ":6379";
  const auto address = parse_host_port(host);
  if (!address) return refuse("has an invalid host or port");
  url.address = *address;
  return url;
}

}  // namespace starling::backup
