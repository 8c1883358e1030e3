#include <doctest/doctest.h>

#include "format/large/content.hpp"
#include "http_client.hpp"

using namespace starling;
using namespace starling::gateway;
using namespace starling::gateway::http;

namespace {

const port::PutReply replaced{.siblings = 1, .context = "d", .stand_ins = {}};
const port::Failure too_few{{ErrorCode::unavailable, "too few"}, {}};

std::string refused(std::string_view line, std::string_view fields = {}, std::string_view body = {}) {
  HttpClient client;
  const std::string answer = client.send(request(line, fields, body));
  CHECK(client.asked.empty());
  CHECK(status_of(answer) >= 400);
  return answer;
}

}  // namespace

TEST_CASE("/put takes the place of what is there, and /get reads it") {
  HttpClient client;
  client.send(request("GET /put?key=a%2Fb&value=new+value&w=1"));
  CHECK(client.newest<port::GetRequest>().key.key() == "a/b");
  CHECK(client.answer_with(port::GetReply{{"old"}, "seen"}).empty());
  CHECK(client.newest<port::PutRequest>().value == "new value");
  CHECK(client.newest<port::PutRequest>().context == "seen");
  CHECK(client.newest<port::PutRequest>().w.number == 1);
  CHECK(status_of(client.answer_with(replaced)) == 200);

  client.send(request("GET /get?key=a%2Fb&bucket=x"));
  CHECK(client.newest<port::GetRequest>().key == ring::Key::make("x", "a/b").value());
  CHECK(body_of(client.answer_with(port::GetReply{{"new value"}, "c"})) == "new value");
}

TEST_CASE("a /put that cannot read writes nothing, and says why") {
  HttpClient client;
  client.send(request("GET /put?key=a&value=1"));
  CHECK(status_of(client.answer_with(too_few)) == 503);
  CHECK(client.asked.empty());
}

TEST_CASE("what is missing in the address is named") {
  CHECK(has(refused("GET /put?key=a"), "/put?value=..."));
  CHECK(has(refused("GET /get?k=a"), "/get?key=..."));
  CHECK(has(refused("GET /put?key=a&value=1&age=3"), "'age'"));
}

TEST_CASE("no page makes a browser write with a GET") {
  // Browsers say whose page it is only to servers that they trust: on this machine, or encrypted.
  const std::string browser = "User-Agent: Mozilla/5.0 (X11; Linux x86_64) Gecko/20100101 Firefox/128.0\r\n";
  CHECK(status_of(refused("GET /put?key=a&value=1", browser + "Sec-Fetch-Site: cross-site\r\n")) == 403);
  CHECK(status_of(refused("GET /put?key=a&value=1", browser)) == 403);
  HttpClient own_page;
  own_page.send(request("GET /put?key=a&value=1", browser + "Sec-Fetch-Site: same-origin\r\n"));
  CHECK(own_page.asked.size() == 1);
  HttpClient program;
  program.send(request("GET /put?key=a&value=1", "User-Agent: curl/8.0\r\n"));
  CHECK(program.asked.size() == 1);
}

TEST_CASE("/set replaces many keys, and says which failed") {
  HttpClient client;
  client.send(request("PUT /set", "",
                      R"([{"key":{"encoding":"string","data":"a"},"value":{"encoding":"string","data":"1"}},)"
                      R"({"key":{"encoding":"binary","data":"/w=="},"value":{"encoding":"binary","data":"AQI="}}])"));
  REQUIRE(client.asked.size() == 2);
  CHECK(client.newest<port::GetRequest>().key.key() == "\xff");
  client.answer_with(port::GetReply{{}, "c1"});
  client.answer_with(port::GetReply{{"old"}, "c2"});
  REQUIRE(client.asked.size() == 2);
  CHECK(client.newest<port::PutRequest>().value == "\x01\x02");
  CHECK(client.newest<port::PutRequest>().context == "c2");
  client.answer_with(replaced);
  const std::string answer = client.answer_with(too_few);
  CHECK(status_of(answer) == 206);
  CHECK(body_of(answer) == R"({"keys_added":1,"keys_failed":[{"encoding":"binary","data":"/w=="}]})"
                           "\n");
}

TEST_CASE("of a key that is twice in a /set the last value counts") {
  const auto pair = [](std::string_view value) {
    return R"({"key":{"encoding":"string","data":"a"},"value":{"encoding":"string","data":")" + std::string(value) +
           "\"}}";
  };
  HttpClient client;
  client.send(request("PUT /set", "", "[" + pair("1") + "," + pair("2") + "]"));
  client.answer_with(port::GetReply{{}, "c"});
  REQUIRE(client.asked.size() == 1);
  CHECK(client.newest<port::PutRequest>().value == "2");
  CHECK(has(client.answer_with(replaced), R"({"keys_added":2,"keys_failed":[]})"));
}

TEST_CASE("/fetch and /query answer for each key, with 206 where one is not there") {
  const std::string keys = R"([{"key":{"encoding":"string","data":"a"}},{"encoding":"string","data":"b"}])";
  HttpClient client;
  client.send(request("POST /fetch", "", keys));
  client.answer_with(port::GetReply{{"1", std::string("\0", 1)}, "c"});
  const std::string fetched = client.answer_with(port::GetReply{{}, "c"});
  CHECK(status_of(fetched) == 206);
  CHECK(body_of(fetched) == R"([{"key":{"encoding":"string","data":"a"},"value":{"encoding":"string","data":"1"}},)"
                            R"({"key":{"encoding":"string","data":"a"},"value":{"encoding":"binary","data":"AA=="}},)"
                            R"({"key":{"encoding":"string","data":"b"},"value":null}])"
                            "\n");
  client.send(request("POST /query", "", keys));
  client.answer_with(port::GetReply{{"1"}, "c"});
  const std::string found = client.answer_with(port::GetReply{{"2"}, "c"});
  CHECK(status_of(found) == 200);
  CHECK(has(found, R"({"key":{"encoding":"string","data":"b"},"value":true})"));
}

TEST_CASE("a key that could not be read is not said to be absent") {
  HttpClient client;
  client.send(request("POST /query", "", R"([{"encoding":"string","data":"a"},{"encoding":"string","data":"b"}])"));
  client.answer_with(too_few);
  CHECK(status_of(client.answer_with(port::GetReply{{"2"}, "c"})) == 503);
}

TEST_CASE("GET /fetch gives all keys, however many pages they take") {
  HttpClient client;
  client.send(request("GET /fetch"));
  CHECK(client.answer_with(port::ScanReply{{{"a", {"1"}, "c"}}, "next"}).empty());
  CHECK(client.newest<port::ScanRequest>().cursor == "next");
  CHECK(body_of(client.answer_with(port::ScanReply{{{"\xff", {"2"}, "c"}}, ""})) ==
        R"([{"key":{"encoding":"string","data":"a"},"value":{"encoding":"string","data":"1"}},)"
        R"({"key":{"encoding":"binary","data":"/w=="},"value":{"encoding":"string","data":"2"}}])"
        "\n");
  client.send(request("GET /fetch"));
  CHECK(body_of(client.answer_with(port::ScanReply{})) == "[]\n");
}

TEST_CASE("/fetch has null for a large value, and says where it is") {
  const Bytes stored =
      format::large::wrap({.value = format::large::Manifest{.upload = {}, .bytes = 9'000'000, .chunk_bytes = 5}});
  const std::string shown = R"({"key":{"encoding":"string","data":"film"},"value":null,)"
                            R"("large":{"size":9000000,"path":"/v1/large/)";
  HttpClient client;
  client.send(request("GET /fetch"));
  const std::string all = client.answer_with(port::ScanReply{{{"film", {stored}, "c"}, {"text", {"1"}, "c"}}, ""});
  CHECK(status_of(all) == 206);
  CHECK(has(all, shown));
  CHECK(has(all, R"({"key":{"encoding":"string","data":"text"},"value":{"encoding":"string","data":"1"}})"));

  const std::string keys = R"([{"encoding":"string","data":"film"}])";
  client.send(request("POST /fetch", "", keys));
  const std::string one = client.answer_with(port::GetReply{{stored}, "c"});
  CHECK(status_of(one) == 206);
  CHECK(has(one, shown));
  client.send(request("POST /query", "", keys));
  CHECK(has(client.answer_with(port::GetReply{{stored}, "c"}), R"("value":true})"));
}

TEST_CASE("what is no such pair refuses the whole request, and is named") {
  CHECK(has(refused("PUT /set", "", R"([{"key":{"encoding":"string","data":"a"}}])"), "item 1: an item is"));
  CHECK(has(refused("POST /fetch", "", R"([{"encoding":"utf8","data":"a"}])"), "item 1: the key is no"));
  CHECK(has(refused("POST /fetch", "", R"([{"encoding":"binary","data":"a"}])"), "not base64"));
  CHECK(has(refused("POST /query", "", "{}"), "array"));
  CHECK(has(refused("GET /fetch?key=a"), "no parameters"));
}

TEST_CASE("a switch turns the paths of smaller stores off, and says so") {
  for (const char* line : {"GET /put?key=a&value=1", "GET /get?key=a", "PUT /set", "GET /fetch", "POST /query"}) {
    HttpClient client({.smaller_stores = false});
    const std::string answer = client.send(request(line));
    CHECK(status_of(answer) == 404);
    CHECK(has(answer, "http.smaller_stores"));
    CHECK(client.asked.empty());
  }
}

TEST_CASE("a /put with w=one reads from one replica when there is no quorum") {
  HttpClient client;
  client.send(request("GET /put?key=a&value=1&w=one"));
  client.answer_with(too_few);
  CHECK(client.newest<port::GetRequest>().r.kind == port::QuorumLevel::Kind::one);
  client.answer_with(port::GetReply{{"old"}, "seen"});
  CHECK(field_of(client.answer_with(replaced), "Cache-Control") == "no-store");
}
