#include "security/x509.hpp"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <charconv>
#include <ctime>
#include <utility>

#include "base/byte_order.hpp"
#include "base/ensure.hpp"
#include "security/cluster_key.hpp"
#include "security/hosts.hpp"

namespace starling::security {
namespace {

// The subject's organisation tells the three kinds of certificate apart.
constexpr std::string_view authority_organisation = "Starling cluster";
constexpr std::string_view peer_organisation = "Starling peer";
constexpr std::string_view client_port_organisation = "Starling client port";

using Extensions = std::vector<std::pair<int, std::string>>;

KeyPtr new_key() { return KeyPtr(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")); }

bool add_field(X509_NAME* name, int field, std::string_view value) {
  return X509_NAME_add_entry_by_NID(name, field, MBSTRING_UTF8, reinterpret_cast<const unsigned char*>(value.data()),
                                    static_cast<int>(value.size()), -1, 0) == 1;
}

std::string_view field_of(const X509_NAME* name, int field) {
  const int index = X509_NAME_get_index_by_NID(name, field, -1);
  if (index < 0) return {};
  return bytes_in(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, index)));
}

/// Returns the common name as a number, if it is sixteen hex digits and the organisation matches.
std::optional<std::uint64_t> number_in(const X509_NAME* name, std::string_view organisation) {
  if (field_of(name, NID_organizationName) != organisation) return {};
  const std::string_view digits = field_of(name, NID_commonName);
  std::uint64_t number = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), number, 16);
  return to_hex(number) == digits ? std::optional(number) : std::nullopt;
}

bool set_random_serial(X509* certificate) {
  const Owned<BIGNUM, BN_free> serial(BN_new());
  return serial && BN_rand(serial.get(), 127, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
         BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(certificate)) != nullptr;
}

bool add_extensions(X509* certificate, X509* issuer, const Extensions& extensions) {
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  return std::ranges::all_of(extensions, [&](const auto& entry) {
    const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
        X509V3_EXT_nconf_nid(nullptr, &context, entry.first, entry.second.c_str()));
    return extension && X509_add_ext(certificate, extension.get(), -1) == 1;
  });
}

/// Returns a certificate for `key` that never expires. Without an issuer it is a self-signed authority.
Result<Identity> issue(KeyPtr key, const Identity* issuer, std::string_view organisation, std::string_view name,
                       Extensions extensions) {
  Identity identity{std::move(key), CertificatePtr(X509_new()), {}};
  X509* const made = identity.certificate.get();
  const Identity& signer = issuer != nullptr ? *issuer : identity;
  extensions.emplace_back(NID_subject_key_identifier, "hash");
  if (issuer != nullptr) {
    extensions.emplace_back(NID_authority_key_identifier, "keyid:always");
    extensions.emplace_back(NID_basic_constraints, "critical,CA:FALSE");
    extensions.emplace_back(NID_key_usage, "critical,digitalSignature");
  } else {
    extensions.emplace_back(NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
    extensions.emplace_back(NID_key_usage, "critical,keyCertSign,cRLSign");
  }
  const bool done = identity.key && made != nullptr && X509_set_version(made, X509_VERSION_3) == 1 &&
                    set_random_serial(made) && X509_set_pubkey(made, identity.key.get()) == 1 &&
                    ASN1_TIME_set_string_X509(X509_getm_notBefore(made), "19700101000000Z") == 1 &&
                    ASN1_TIME_set_string_X509(X509_getm_notAfter(made), "99991231235959Z") == 1 &&
                    add_field(X509_get_subject_name(made), NID_organizationName, organisation) &&
                    add_field(X509_get_subject_name(made), NID_commonName, name) &&
                    X509_set_issuer_name(made, X509_get_subject_name(signer.certificate.get())) == 1 &&
                    add_extensions(made, signer.certificate.get(), extensions) &&
                    X509_sign(made, signer.key.get(), EVP_sha256()) > 0;
  if (!done) return fail(ErrorCode::unsupported, "OpenSSL cannot issue a P-256 certificate: " + openssl_reason());
  return identity;
}

}  // namespace

Result<Identity> issue_authority() {
  KeyPtr key = new_key();
  const std::string fingerprint = key ? fingerprint_of(*key) : "";
  return issue(std::move(key), nullptr, authority_organisation, fingerprint, {});
}

Result<Identity> issue_constrained(const Authority& authority, const std::string& constraints) {
  return issue(KeyPtr(EVP_PKEY_dup(authority.identity.key.get())), nullptr, authority_organisation,
               authority.fingerprint, {{NID_ext_key_usage, "serverAuth"}, {NID_name_constraints, constraints}});
}

Result<Identity> issue_for_peer(const Authority& authority, NodeId node) {
  return issue(new_key(), &authority.identity, peer_organisation, to_string(node),
               {{NID_ext_key_usage, "serverAuth,clientAuth"}});
}

Result<Identity> issue_for_client_port(const Authority& authority, std::span<const std::string> hosts) {
  std::string names;
  const auto add = [&](std::string_view entry) {
    const Result<std::string> host = certificate_host(entry);
    if (!host) return;
    const std::string name = (is_ip_address(*host) ? "IP:" : "DNS:") + *host + ',';
    if (!names.contains(name)) names += name;
  };
  std::ranges::for_each(standard_hosts, add);
  std::ranges::for_each(hosts, add);
  names.pop_back();
  return issue(new_key(), &authority.identity, client_port_organisation, cluster_host_name,
               {{NID_ext_key_usage, "serverAuth"}, {NID_subject_alt_name, names}});
}

std::string fingerprint_of(const EVP_PKEY& key) {
  std::array<unsigned char, 65> point{};
  std::array<unsigned char, 32> digest{};
  std::size_t size = 0;
  if (EVP_PKEY_get_octet_string_param(&key, OSSL_PKEY_PARAM_ENCODED_PUBLIC_KEY, point.data(), point.size(), &size) !=
          1 ||
      EVP_Digest(point.data(), size, digest.data(), nullptr, EVP_sha256(), nullptr) != 1)
    return {};
  std::uint64_t first = 0;
  for (const unsigned char byte : std::span(digest).first<8>()) first = first << 8 | byte;
  return to_hex(first);
}

std::string fingerprint_in(const X509_NAME* name) {
  const std::optional<std::uint64_t> number = number_in(name, authority_organisation);
  return number ? to_hex(*number) : "";
}

std::optional<NodeId> node_in(const X509& certificate) {
  const std::optional<std::uint64_t> number = number_in(X509_get_subject_name(&certificate), peer_organisation);
  return number ? std::optional(NodeId{*number}) : std::nullopt;
}

std::string describe_name(const X509_NAME* name) {
  constexpr long bytes_max = 200;
  const Owned<BIO, BIO_free> memory(BIO_new(BIO_s_mem()));
  if (!memory || X509_NAME_print_ex(memory.get(), name, 0, XN_FLAG_RFC2253) <= 0) return "(no name)";
  char* text = nullptr;
  const long size = BIO_get_mem_data(memory.get(), &text);
  return {text, static_cast<std::size_t>(std::min(size, bytes_max))};
}

std::string key_digest_of(const X509& certificate) {
  std::string digest(32, '\0'), text;
  ensure(X509_pubkey_digest(&certificate, EVP_sha256(), reinterpret_cast<unsigned char*>(digest.data()), nullptr) == 1,
         "OpenSSL has no SHA-256");
  for (std::size_t at = 0; at < digest.size(); at += 8) text += to_hex(from_big_endian(digest.substr(at, 8)));
  return text;
}

std::string_view bytes_in(const ASN1_STRING* value) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)),
          static_cast<std::size_t>(ASN1_STRING_length(value))};
}

std::chrono::sys_seconds time_in(const ASN1_TIME* time) {
  std::tm fields{};
  if (ASN1_TIME_to_tm(time, &fields) != 1) return {};
  return std::chrono::sys_seconds(std::chrono::seconds(timegm(&fields)));
}

}  // namespace starling::security
