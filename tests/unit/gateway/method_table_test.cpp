#include <cstdlib>
#include <fstream>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "gateway/http/codecs/openapi.hpp"
#include "gateway/http/syntax/fields.hpp"
#include "http_client.hpp"
#include "samples.hpp"

using namespace starling;
using namespace starling::gateway;

namespace {

using NameSet = std::set<std::string>;

bool succeeded(const Sample& sample, const Bytes& response) {
  if (sample.via == Caller::Via::msgpack) return response.contains("\x94\x01\x01\xc0");
  if (sample.via == Caller::Via::http) return response.starts_with("HTTP/1.1 2");
  return !response.empty() && !response.starts_with("ERROR");
}

/// Returns the words of a text that are directly followed by `mark`.
NameSet words_before(char mark, std::string_view text) {
  NameSet words;
  std::string word;
  for (const char letter : text) {
    if (letter == mark && !word.empty()) words.insert(word);
    word = (letter >= 'a' && letter <= 'z') || letter == '_' || letter == '.' ? word + letter : "";
  }
  return words;
}

}  // namespace

TEST_CASE("every method works over every protocol, also byte by byte and with a slash after its path") {
  SampleStore prepared;
  prepared.secure(SecurityMode::mixed);
  for (Sample& sample : prepared.samples()) {
    if (sample.method->manages_users) sample.bytes = with_token(sample.via, sample.bytes, "stl_admin");
    CAPTURE(sample.bytes);
    CHECK(succeeded(sample, SampleStore(prepared).exchange(sample.via, sample.bytes, 1)));
    if (sample.route != nullptr && !sample.route->path.ends_with('}'))
      CHECK(succeeded(sample, SampleStore(prepared).exchange(sample.via, inserted(sample.bytes, "?", "/"))));
  }
}

TEST_CASE("every method that has the options of a write passes them to the core") {
  for (const Method& method : methods()) {
    if (!method.rpc || !method.options.contains("sloppy")) continue;
    CAPTURE(method.name);
    SampleStore store;
    port::PutRequest last;
    store.trouble = [&](const port::ClientRequest& asked) -> std::optional<Error> {
      if (const auto* put = std::get_if<port::PutRequest>(&asked)) last = *put;
      return std::nullopt;
    };
    store.exchange(Caller::Via::msgpack, store.rpc_request(method, map("sloppy", true, "trace", true, "w", 2,
                                                                       "timeout_ms", 7, "request_id", 9)));
    CHECK((last.sloppy && last.trace && last.w.number == 2 && last.timeout == 7ms && last.request_id != 0));
  }
}

TEST_CASE("no method ignores a deadline or a condition") {
  SampleStore store;
  for (const Method& method : methods()) {
    for (const std::string& option :
         Names("ttl_ms expires_ms keep_ttl replace if_version if_absent if_value queue_ms")) {
      if (!method.rpc || method.options.contains(option)) continue;
      CAPTURE(method.name);
      CHECK(store.exchange(Caller::Via::msgpack, store.rpc_request(method, map(option, 1))).contains("has no option"));
    }
  }
}

TEST_CASE("no route that changes something ignores a parameter, a header or a body") {
  SampleStore store;
  store.secure(SecurityMode::mixed);
  const auto writes = store.writes;
  for (Sample& sample : store.samples()) {
    if (sample.method->manages_users) sample.bytes = with_token(sample.via, sample.bytes, "stl_admin");
    if (sample.route == nullptr || sample.method->name == "kv.upload_find") continue;
    if (sample.method->permission != Permission::write && sample.method->permission != Permission::admin) continue;
    std::vector<Bytes> changed{inserted(sample.bytes, " HTTP/", "dry_run=true")};
    for (const std::string header :
         {"Content-Range: bytes 1-2/3", "If-Match: \"other\"", "If-Match:", "If-None-Match: * ",
          "If-None-Match: \"a\"\r\nIF-NONE-MATCH: *", "If-None-Match: unquoted", "Range: bytes=0-1", "Expect: more",
          "Starling-Context: ?", "If-Unmodified-Since: Sat, 29 Oct 1994 19:43:31 GMT", "Sec-Fetch-Site: none",
          "Sec-Fetch-Site: same-origin\r\nSec-Purpose: prefetch", "Origin: http://other.example"})
      changed.push_back(inserted(sample.bytes, "Content-Length", header + "\r\n"));
    if (sample.bytes.ends_with("\r\n\r\n"))
      changed.push_back(inserted(sample.bytes, "\r\n\r\n", "1") + "x");
    else
      changed.push_back(inserted(sample.bytes, "Content-Length", "Content-Encoding: gzip\r\n"));
    for (const Bytes& bytes : changed) {
      CAPTURE(bytes);
      CHECK(store.exchange(sample.via, bytes).starts_with("HTTP/1.1 4"));
    }
  }
  CHECK(store.writes == writes);
}

TEST_CASE("docs/protocol.md has the methods and options of the table") {
  const char* file = std::getenv("PROTOCOL");
  std::ifstream protocol(file != nullptr ? file : "docs/protocol.md");
  std::string line;
  while (std::getline(protocol, line) && !http::lower(line).starts_with("| method |")) continue;
  std::map<std::string, NameSet> documented;
  while (std::getline(protocol, line) && !line.empty()) {
    std::string_view cells = std::string_view(line).substr(1);
    const NameSet names = words_before('`', http::take_until(cells, '|'));
    std::string_view params = http::take_until(cells, '|');
    http::take_until(params, '{');
    for (const std::string& name : names) documented[name] = words_before('?', params);
  }
  for (const Method& method : methods()) {
    CAPTURE(method.name);
    const auto row = documented.extract(std::string(method.name));
    REQUIRE(row.empty() != method.rpc);
    if (method.rpc) CHECK(row.mapped() == NameSet(method.options.begin(), method.options.end()));
  }
  CHECK(documented.empty());
}

TEST_CASE("openapi.json has the routes, query parameters and JSON options of the table") {
  auto description = http::Json::parse(http::openapi);
  for (const Sample& sample : SampleStore().samples()) {
    if (sample.route == nullptr) continue;
    CAPTURE(sample.bytes);
    const std::string verb = http::lower(sample.bytes.substr(0, sample.bytes.find(' ')));
    auto& path = description["paths"][std::string(sample.route->path)];
    REQUIRE(path.contains(verb));
    NameSet described;
    for (const auto& reference : path[verb]["parameters"]) {
      const std::string name = reference["$ref"];
      const auto& parameter = description["components"]["parameters"][name.substr(name.rfind('/') + 1)];
      if (parameter["in"] == "query") described.insert(parameter["name"].get<std::string>());
    }
    NameSet served;
    for (const auto name : http::query_parameters(*sample.method, *sample.route)) served.emplace(name);
    if (sample.route->format == Format::json) {
      served.insert(sample.method->parameters.begin(), sample.method->parameters.end());
      served.insert(sample.method->options.begin(), sample.method->options.end());
      auto& members = path[verb]["requestBody"]["content"]["application/json"]["schema"]["properties"];
      for (const auto& member : members.items()) described.insert(member.key());
    }
    CHECK(described == served);
    path.erase(verb);
  }
  for (const auto& path : description["paths"]) CHECK(path.size() == path.count("parameters"));
}
