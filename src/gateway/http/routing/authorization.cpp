#include "gateway/http/routing/authorization.hpp"

#include <string>
#include <string_view>

#include "base/base64.hpp"
#include "gateway/http/syntax/fields.hpp"

namespace starling::gateway::http {

std::optional<TokenHash> read_token(const Request& request) {
  if (!request.has("authorization")) return std::nullopt;
  std::string_view rest = request.field("authorization");
  const std::string scheme = lower(take_until(rest, ' '));
  if (scheme == "bearer") return hash_token(trimmed(rest));
  const Bytes pair = scheme == "basic" ? from_base64(trimmed(rest)).value_or(Bytes()) : Bytes();
  std::string_view password = pair;
  take_until(password, ':');
  return hash_token(password);
}

void add_challenges(Response& response, bool tls) {
  if (tls) response.fields.push_back({"WWW-Authenticate", R"(Basic realm="Starling", charset="UTF-8")"});
  response.fields.push_back({"WWW-Authenticate", R"(Bearer realm="Starling")"});
}

}  // namespace starling::gateway::http
