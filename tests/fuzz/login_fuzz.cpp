#include "security/login.hpp"

#include <algorithm>

#include <toml++/toml.h>

#include "fuzz.hpp"

/// A login file. Its reader knows only a part of TOML, and must agree with toml++ on that part.
namespace starling::fuzz::login_fuzzer {

void try_input(BytesView input) {
  const Result<security::Login> login = security::parse_login(input);
  if (!login) return ensure(!login.error().message.empty(), "an error without words");
  const std::string written = security::format_login(*login);
  ensure(security::parse_login(written) == login, "a login that changes when it is written");
  // toml++ takes some characters beyond ASCII for white space, which TOML does not.
  if (std::ranges::any_of(input, [](char c) { return static_cast<unsigned char>(c) >= 0x80; })) return;
  toml::table table;
  try {
    table = toml::parse(input);
  } catch (const toml::parse_error&) {
    return;  // the reader is more lenient, for example with control characters
  }
  ensure(table["user"].value_or(std::string()) == login->user &&
             table["token"].value_or(std::string()) == login->token && table["ca"].value_or(std::string()) == login->ca,
         "a login that toml++ reads differently");
}

const Fuzzer fuzzer("login", try_input);

}  // namespace starling::fuzz::login_fuzzer
