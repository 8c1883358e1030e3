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

}  // namespace

TEST_CASE("every method works over every protocol, also byte by byte and with a slash after its path") {
  SampleStore prepared;
  prepared.secure(SecurityMode::mixed);
  for (Sample& sample : prepared.samples()) {
    if (sample.method->manages_users) sample.bytes = with_token(sample.via, sample.bytes, "stl_admin");
    CAPTURE(sample.bytes);
    CHECK(succeeded(sample, SampleStore(prepared).exchange(sample.via, sample.bytes, 1)));
    const bool names_empty_key =
        sample.route != nullptr && Names("/v2/kv /v2/items /v2/atomic").contains(sample.route->path);
    const bool takes_slash = sample.method->name != "item.delete_range" && !names_empty_key;
    if (sample.route != nullptr && !sample.route->path.ends_with('}'))
      CHECK(succeeded(sample, SampleStore(prepared).exchange(sample.via, inserted(sample.bytes, "?", "/"))) ==
            takes_slash);
  }
}

TEST_CASE("every method that has the options of a write passes them to the core") {
  for (const Method& method : protocol::methods) {
    if (!method.rpc || !method.has(protocol::sloppy)) continue;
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

TEST_CASE("no method ignores a deadline, a condition or a collection") {
  SampleStore store;
  for (const Method& method : protocol::methods) {
    for (const std::string& option :
         Names("ttl_ms expires_ms keep_ttl replace if_version if_absent if_value queue_ms collection")) {
      if (!method.rpc || method.find_option(option) != nullptr) continue;
      CAPTURE(method.name);
      CHECK(store.exchange(Caller::Via::msgpack, store.rpc_request(method, map(option, 1))).contains("has no option"));
    }
  }
}

TEST_CASE("every option is checked against its type and limits") {
  SampleStore store;
  for (const Method& method : protocol::methods) {
    for (const Option* option : method.options) {
      if (!method.rpc || option->type == protocol::Type::any || method.parameters.contains(option)) continue;
      CAPTURE(method.name);
      CAPTURE(option->name);
      const auto answer_to = [&](const auto& value) {
        return store.exchange(Caller::Via::msgpack, store.rpc_request(method, map(option->name, value)));
      };
      CHECK(answer_to(map("a", 1)).contains("MALFORMED"));
      if (option->type >= protocol::Type::number && option->type <= protocol::Type::checksum)
        CHECK(answer_to(option->max + 1).contains(fmt::format("must be from {} to {}", option->min, option->max)));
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

TEST_CASE("the query of a JSON route has parameters, lists and options") {
  const Route route = protocol::json_get("/v1/example");
  http::Endpoint endpoint{&protocol::method("cluster.leave"), &route, {}};
  endpoint.target.query = {{"nodes", "a,b"}, {"timeout", "2s"}};
  CHECK(http::to_text(http::json_of_msgpack(http::pack_query(endpoint).value())) ==
        R"({"nodes":["a","b"],"timeout_ms":2000})");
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
      const std::string name = reference.value("$ref", "");
      const auto& parameter =
          name.empty() ? reference : description["components"]["parameters"][name.substr(name.rfind('/') + 1)];
      if (parameter["in"] == "query") described.insert(parameter["name"].get<std::string>());
    }
    NameSet served;
    for (const auto name : http::query_parameters(*sample.method, *sample.route)) served.emplace(name);
    if (sample.route->format == Format::json && verb == "post") {
      for (const Option* one : sample.method->parameters) served.emplace(one->name);
      for (const Option* one : sample.method->options) served.emplace(one->name);
      auto& members = path[verb]["requestBody"]["content"]["application/json"]["schema"]["properties"];
      for (const auto& member : members.items()) described.insert(member.key());
    }
    CHECK(described == served);
    path.erase(verb);
  }
  for (const auto& path : description["paths"]) CHECK(path.size() == path.count("parameters"));
}
