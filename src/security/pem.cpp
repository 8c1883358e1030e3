#include <algorithm>

#include "base/base64.hpp"
#include "security/x509.hpp"

namespace starling::security {
namespace {

constexpr std::string_view pem_dashes = "-----";
constexpr std::string_view pem_begin = "-----BEGIN ";

/// Adds one block to `contents`. Returns false if it is damaged.
bool add_block(PemContents& contents, std::string_view label, std::string body) {
  const bool is_certificate = label == "CERTIFICATE";
  if (!is_certificate && !label.ends_with("PRIVATE KEY")) return true;
  std::erase_if(body, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
  const std::optional<std::string> der = from_base64(body);
  if (!der) return false;
  const auto* bytes = reinterpret_cast<const unsigned char*>(der->data());
  const auto size = static_cast<long>(der->size());
  if (is_certificate) return contents.certificates.emplace_back(d2i_X509(nullptr, &bytes, size)) != nullptr;
  return contents.keys.emplace_back(d2i_AutoPrivateKey(nullptr, &bytes, size)) != nullptr;
}

/// Takes the result of an i2d function, and frees it.
std::string pem_block(const std::string& label, unsigned char* der, int size) {
  const auto bytes = static_cast<std::size_t>(std::max(size, 0));
  const std::string body = to_base64({reinterpret_cast<const char*>(der), bytes});
  OPENSSL_clear_free(der, bytes);
  std::string text = "-----BEGIN " + label + "-----\n";
  for (std::size_t at = 0; at < body.size(); at += 64) text.append(body, at, 64).push_back('\n');
  return text + "-----END " + label + "-----\n";
}

}  // namespace

// OpenSSL's own reader rejects indented blocks, and files joined without a newline. It may also prompt for a password.
Result<PemContents> parse_pem(std::string_view text) {
  PemContents contents;
  for (int number = 1;; ++number) {
    const std::size_t begin = text.find(pem_begin);
    if (begin == std::string_view::npos) return contents;
    text.remove_prefix(begin + pem_begin.size());
    const auto broken = [number](const char* fault) {
      return fail(ErrorCode::malformed, "PEM block " + std::to_string(number) + fault);
    };
    const std::string_view label = text.substr(0, text.find(pem_dashes));
    text.remove_prefix(std::min(text.size(), label.size() + pem_dashes.size()));
    const std::string end = std::string("-----END ").append(label).append(pem_dashes);
    const std::size_t length = text.find(end);
    if (length == std::string_view::npos) return broken(" has no END line; copy the whole file again");
    const std::string_view body = text.substr(0, length);
    if (label.starts_with("ENCRYPTED") || body.contains("Proc-Type:"))
      return broken(" is protected by a passphrase; remove that with `openssl pkey`");
    if (!add_block(contents, label, std::string(body))) return broken(" is damaged; copy the file again");
    text.remove_prefix(length + end.size());
  }
}

std::string to_pem(const X509& certificate) {
  unsigned char* der = nullptr;
  const int size = i2d_X509(&certificate, &der);
  return pem_block("CERTIFICATE", der, size);
}

std::string to_pem(const EVP_PKEY& key) {
  const Owned<PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free> info(EVP_PKEY2PKCS8(&key));
  unsigned char* der = nullptr;
  const int size = info ? i2d_PKCS8_PRIV_KEY_INFO(info.get(), &der) : 0;
  return pem_block("PRIVATE KEY", der, size);
}

}  // namespace starling::security
