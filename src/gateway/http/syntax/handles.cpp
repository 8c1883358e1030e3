#include "gateway/http/syntax/handles.hpp"

#include <algorithm>

#include "base/base64.hpp"

namespace starling::gateway::http {

std::string path_of(const format::large::Manifest& value, const large::Signer& signer, std::string_view root) {
  return std::string(root) + "/large/" + to_base64url(signer.handle(value));
}

std::string path_of(const large::UploadToken& upload, std::string_view root) {
  return std::string(root) + "/uploads/" + to_base64url(encode(upload));
}

Bytes handle_in_path(std::string text) {
  std::ranges::replace(text, '-', '+');
  std::ranges::replace(text, '_', '/');
  text.resize((text.size() + 3) / 4 * 4, '=');
  return from_base64(text).value_or(Bytes());
}

}  // namespace starling::gateway::http
