#include "security/secret.hpp"

#include <doctest/doctest.h>

#include <fstream>
#include <regex>

#include "base/base64.hpp"
#include "security/authorities.hpp"
#include "security/login.hpp"
#include "support/temp_directory.hpp"

namespace starling::security {
namespace {

std::string replace_all(const std::string& text, const char* pattern, const char* with) {
  return std::regex_replace(text, std::regex(pattern), with);
}

/// Returns a file's text as shells, secret stores and password managers hand it back.
std::vector<std::string> pasted_forms(const std::string& text) {
  const std::string escaped = replace_all(replace_all(text, "\"", "\\\""), "\n", "\\n");
  return {text,
          "\xEF\xBB\xBF" + text,
          "'" + text + "'\n",
          replace_all(text, "\n", "\r\n"),
          replace_all(text, "\n", "\r"),
          replace_all(text, "\n", "\n    "),
          replace_all(text, "\n", " "),
          replace_all(text, "\n", ""),
          replace_all(text, "\n", "\\n"),
          '"' + escaped + '"',
          to_base64(text),
          replace_all(to_base64(text), ".{76}", "$&\n")};
}

/// Returns whether a message has twenty characters in a row of a secret.
bool quotes_any_of(const std::string& message, const std::string& secret) {
  for (std::size_t at = 0; at + 20 <= secret.size(); ++at)
    if (message.contains(secret.substr(at, 20))) return true;
  return false;
}

}  // namespace

TEST_CASE("a cluster key and a login are read from a file or as content, however they were pasted") {
  const test::TempDirectory directory;
  const std::string path = directory.path() / "secret";
  const ClusterKey key = ClusterKey::generate().value();
  const auto sources_of = [&](const std::string& form) {
    std::ofstream(path) << form;
    return std::array{path, form};
  };
  for (const std::string& form : pasted_forms(key.file_text()))
    for (const std::string& source : sources_of(form)) CHECK(read_cluster_keys(source).value() == ClusterKeys{key});
  for (const std::string& form : pasted_forms(format_login({"ann", key.admin_token(), key.ca_pem(), {}}))) {
    CAPTURE(form);
    for (const std::string& source : sources_of(form)) {
      const Login login = read_login(source).value();
      CHECK(login.user == "ann");
      CHECK(login.token == key.admin_token());
      CHECK(split_certificates(login.ca).value().at(0).pem == key.ca_pem());
    }
  }
  std::string utf16 = "\xFF\xFE";
  for (const char c : key.file_text()) utf16 += {c, '\0'};
  CHECK(read_cluster_keys(sources_of(utf16)[0]).value() == ClusterKeys{key});
}

TEST_CASE("no error quotes a secret that is cut, or of the wrong kind") {
  const ClusterKey key = ClusterKey::generate().value();
  const std::string text = key.file_text();
  const std::string body = text.substr(text.find("PRIVATE KEY-----") + 17, 64);
  std::vector<std::string> sources{body, key.admin_token(), to_base64(body), to_base64(key.admin_token())};
  for (const std::string& form : pasted_forms(text))
    sources.insert(sources.end(), {form.substr(0, form.size() - 51), form.substr(form.size() - 250)});
  for (const std::string& source : sources) {
    const std::string secret = replace_all(source, "[^A-Za-z0-9+/]+|Starling.*cluster|(BEGIN|END) [A-Z ]+", "\n");
    for (const std::string& message : {read_login(source).error().message, read_cluster_keys(source).error().message,
                                       hide_secrets("'" + source + "' is not a flag")}) {
      CAPTURE(message);
      CHECK_FALSE(quotes_any_of(message, secret));
    }
  }
}

TEST_CASE("messages still name ordinary paths") {
  for (const std::string path : {"cluster.key", "/etc/starling/a_rather_long_directory_name/stl_keys/cluster.key",
                                 "/Users/ann/Documents/projects/starling/logins/shop"})
    CHECK(read_login(path).error().message.contains(path + ": cannot be read"));
}

}  // namespace starling::security
