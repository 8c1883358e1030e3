#include "security/login.hpp"

#include "fixtures.hpp"
#include "security/random.hpp"

namespace starling::security {
namespace {

TEST_CASE("a login survives its file") {
  const Login login{"a \"b\"\\\n\x01", generate_token(), old_key().ca_pem(), {}};
  CHECK(parse_login(format_login(login)).value() == login);
  CHECK(format_login(login).contains(old_key().ca_pem()));
}

TEST_CASE("a login may name a certificate and its key instead of a token") {
  const Login login{"", "", old_key().ca_pem(), {}, "a.pem", "a.key"};
  CHECK(parse_login(format_login(login)).value() == login);
  check_fails(parse_login("certificate = 'a.pem'"), "together");
  check_fails(parse_login("certificate = 'a.pem'\nprivate_key = '-----BEGIN PRIVATE KEY-----'"), "paths");
}

TEST_CASE("a login file may use any of TOML's strings") {
  const Login login = parse_login(
                          "\xef\xbb\xbf# note\r\n\r\n\"user\"='a\\b' # note\r\n token = \"t\\u00e9\\t\"\r\n"
                          "later = \"\"\"x\\\r\n  y\"\"\"\r\nca = '''\r\none\r\ntwo''''")
                          .value();
  CHECK(login == Login{"a\\b", "t\xc3\xa9\t", "one\ntwo'", {}});
  CHECK(parse_login("token = 'x'").value().ca.empty());
}

TEST_CASE("errors about a login name the fault and no secret") {
  check_fails(parse_login("user = \"a\"\n"), "has no token");
  check_fails(parse_login("token = 'a'\ntoken = 'b'\n"), "twice");
  check_fails(parse_login(old_key().file_text()), "--cluster-key");
  const std::string token = generate_token();
  for (const std::string& line : {"token = " + token, "token = \"" + token, token, "token = \"\\q" + token + '"'}) {
    const Result<Login> login = parse_login("user = \"a\"\n" + line + '\n');
    check_fails(login, "line 2");
    CHECK_FALSE(login.error().message.contains("stl_"));
  }
  CHECK_FALSE(read_login(token).error().message.contains(token));
  CHECK_FALSE(read_login(format_login({"a", token, "", {}}) + token).error().message.contains(token));
}

TEST_CASE("a login from several keys has a token for each") {
  const Login login = login_from({old_key(), next_key()});
  CHECK(login.user == cluster_key_user);
  CHECK(login.token_for(next_key().fingerprint()) == next_key().admin_token());
  CHECK(login.token_for("") == old_key().admin_token());
}

}  // namespace
}  // namespace starling::security
