#include "gateway/http/codecs/page.hpp"

#include <fmt/format.h>

#include <charconv>
#include <memory>
#include <string>
#include <string_view>

#include "base/base64.hpp"
#include "gateway/http/codecs/page_text.hpp"

namespace starling::gateway::http {

namespace {

/// Returns the CSP source for a hexadecimal SHA-256.
std::string allowed(std::string_view digits) {
  std::string hash;
  for (std::size_t at = 0; at + 2 <= digits.size(); at += 2) {
    unsigned byte{};
    std::from_chars(digits.data() + at, digits.data() + at + 2, byte, 16);
    hash += static_cast<char>(byte);
  }
  return fmt::format(" 'sha256-{}'", to_base64(hash));
}

/// Returns a CSP that allows only the page's own scripts and style, and requests to this server.
std::string policy() {
  std::string scripts;
  for (const std::string_view script : page_scripts) scripts += allowed(script);
  return fmt::format(
      "default-src 'none'; script-src{}; style-src{}; img-src data:; connect-src 'self'; base-uri 'none'; "
      "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
      scripts, allowed(page_style));
}

}  // namespace

Response page_response() {
  return Response(200, "text/html; charset=utf-8", Bytes(page_text))
      .with("Content-Security-Policy", policy())
      .with("Cache-Control", "no-cache");
}

}  // namespace starling::gateway::http
