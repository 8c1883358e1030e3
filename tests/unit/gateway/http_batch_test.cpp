#include <doctest/doctest.h>

#include "http_client.hpp"

using namespace starling;
using namespace starling::gateway::http;

namespace {

std::string bad_batch(std::string_view path, std::string_view body) {
  HttpClient client;
  const std::string answer = client.send(request("POST " + std::string(path), "", body));
  CHECK(client.asked.empty());
  CHECK(status_of(answer) == 400);
  return answer;
}

}  // namespace

TEST_CASE("a batch of keys is read, each with its own outcome, in the order of the request") {
  HttpClient client;
  client.send(request("POST /v1/batch/get?r=1&bucket=b", "", R"(["a", {"base64":"/w=="}, {"key":"c","bucket":"x"}])"));
  REQUIRE(client.asked.size() == 3);
  CHECK(std::get<port::GetRequest>(client.asked[1].request).key == ring::Key::make("b", "\xff").value());
  CHECK(client.newest<port::GetRequest>().key == ring::Key::make("x", "c").value());
  CHECK(client.newest<port::GetRequest>().r.number == 1);
  CHECK(client.answer_with(port::GetReply{{"1", "\xfe"}, "c"}).empty());
  CHECK(client.answer_with(port::GetReply{{}, "c"}).empty());
  const std::string answer = client.answer_with(port::Failure{{ErrorCode::unavailable, "too few"}, {}});
  CHECK(status_of(answer) == 200);
  CHECK(has(answer, "Content-Type: application/json\r\n"));
  CHECK(body_of(answer) == R"({"items":[{"key":"a","values":["1",{"base64":"/g=="}],"context":"Yw=="},)"
                           R"({"key":{"base64":"/w=="},"values":[],"context":"Yw=="},)"
                           R"({"bucket":"x","key":"c","error":{"code":7,"name":"UNAVAILABLE","message":"too few",)"
                           R"("retryable":true,"acked":[]}}]})"
                           "\n");
}

TEST_CASE("a batch tells, if asked, what was done for each key and which writes its values come from") {
  HttpClient client;
  client.send(request("POST /v1/batch/get?trace=1", "", R"(["a"])"));
  REQUIRE(client.newest<port::GetRequest>().trace);
  const std::string answer = client.answer_with(port::GetReply{.values = {"1"},
                                                               .context = "c",
                                                               .origins = {{causal::Dot{{5}, 7}, 1000}},
                                                               .trace = {{3us, NodeId{2}, "has answered"}}});
  CHECK(has(answer, R"("origins":[{"writer":"0000000000000005","write":7,"written_ms":1000}],)"
                    R"("trace":[{"after_us":3,"node":"0000000000000002","what":"has answered"}])"));
}

TEST_CASE("the lines of an export are written as they are") {
  HttpClient client;
  client.send(request("POST /v1/batch/put?w=2", "",
                      "\xef\xbb\xbf{\"starling_export\":1,\"cluster\":\"880bec0acac8a7dd\"}\r\n"
                      "{\"bucket\":\"users\",\"key\":\"ann\",\"values\":[\"milk\"]}\r\n\r\n"
                      "{\"key\":{\"base64\":\"/w==\"},\"values\":[\"1\",{\"base64\":\"/w==\"}]}\r\n"
                      "{\"end\":{\"keys\":2}}"));
  REQUIRE(client.asked.size() == 3);
  const auto& first = std::get<port::PutRequest>(client.asked[0].request);
  CHECK(first.key == ring::Key::make("users", "ann").value());
  CHECK(first.value == "milk");
  CHECK(first.w.number == 2);
  CHECK(!first.context);
  CHECK(client.newest<port::PutRequest>().key == ring::Key::make("", "\xff").value());
  CHECK(client.newest<port::PutRequest>().value == "\xff");
  client.answer_with(written);
  client.answer_with(written);
  const std::string answer = client.answer_with(port::PutReply{.siblings = 2, .context = {}, .stand_ins = {}});
  CHECK(has(answer, "Content-Type: application/x-ndjson\r\n"));
  CHECK(body_of(answer) ==
        "{\"bucket\":\"users\",\"key\":\"ann\",\"siblings\":1,\"context\":\"Yw==\"}\n"
        "{\"key\":{\"base64\":\"/w==\"},\"siblings\":2}\n");
}

TEST_CASE("what a batch has read can be sent back changed, and replaces what was read") {
  HttpClient client;
  client.send(request("POST /v1/batch/put", "", R"({"key":"a","value":"new","context":"AQID"})"));
  CHECK(client.newest<port::PutRequest>().value == "new");
  CHECK(client.newest<port::PutRequest>().context == "\x01\x02\x03");
  client.answer_with(written);
  client.send(
      request("POST /v1/batch/delete", "", R"({"items":[{"key":"a","values":["1"],"context":"AQID"}],"after":""})"));
  CHECK(client.newest<port::PutRequest>().tombstone);
  CHECK(client.newest<port::PutRequest>().context == "\x01\x02\x03");
  CHECK(body_of(client.answer_with(port::PutReply{})) == "{\"items\":[{\"key\":\"a\",\"siblings\":0}]}\n");
}

TEST_CASE("the client may ask for the other form") {
  const auto type_of = [](std::string_view accept, std::string_view body) {
    HttpClient client;
    client.send(request("POST /v1/batch/get", "Accept: " + std::string(accept) + "\r\n", body));
    const std::string answer = client.answer_with(port::GetReply{{}, "c"});
    return std::string(has(answer, "x-ndjson") ? "lines" : "document");
  };
  CHECK(type_of("*/*", R"({"key":"a"})") == "lines");
  CHECK(type_of("application/json", R"({"key":"a"})") == "document");
  CHECK(type_of("*/*", R"(["a"])") == "document");
  CHECK(type_of("application/x-ndjson", R"(["a"])") == "lines");
}

TEST_CASE("an item of which only some values are written is in doubt") {
  const auto outcome = [](port::ClientReply first, port::ClientReply second) {
    HttpClient client;
    client.send(request("POST /v1/batch/put", "", R"({"key":"a","values":["1","2"]})"));
    client.answer_with(std::move(first));
    return client.answer_with(std::move(second));
  };
  const port::Failure refusal{{ErrorCode::unavailable, "too few"}, {}};
  const port::Failure doubt{{ErrorCode::in_doubt, "1 of 2"}, {NodeId{5}}};
  CHECK(has(outcome(written, refusal), "IN_DOUBT"));
  CHECK(has(outcome(refusal, written), "IN_DOUBT"));
  CHECK(has(outcome(doubt, refusal), "0000000000000005"));
  CHECK(has(outcome(refusal, doubt), "0000000000000005"));
  CHECK(has(outcome(refusal, refusal), "UNAVAILABLE"));
}

TEST_CASE("each write of a batch has a request id of its own, the same at each repetition") {
  const auto ids = [] {
    HttpClient client;
    client.send(request("POST /v1/batch/put?request_id=7", "", R"({"key":"a","values":["1","2"]})"));
    return std::pair(std::get<port::PutRequest>(client.asked.at(0).request).request_id,
                     std::get<port::PutRequest>(client.asked.at(1).request).request_id);
  };
  CHECK(ids().first != ids().second);
  CHECK(ids() == ids());
}

TEST_CASE("an empty batch is answered at once") {
  HttpClient client;
  CHECK(body_of(client.send(request("POST /v1/batch/get", "", "[]"))) == "{\"items\":[]}\n");
  CHECK(status_of(client.send(request("POST /v1/batch/put"))) == 200);
  CHECK(client.asked.empty());
}

TEST_CASE("one item that is wrong refuses the batch before anything happens, and is named") {
  CHECK(has(bad_batch("/v1/batch/get", R"(["a",""])"), "item 2: a key has 1 to 4096 bytes"));
  CHECK(has(bad_batch("/v1/batch/get", R"(["a",7])"), "item 2 is neither"));
  CHECK(has(bad_batch("/v1/batch/get", "{\"key\":\"a\"}\n{\"key\":\"b\""), "line 2 is no JSON"));
  CHECK(has(bad_batch("/v1/batch/get", "[\"a\""), "the body is no JSON"));
  CHECK(has(bad_batch("/v1/batch/put", R"({"key":"a"})"), "line 1: there is no value"));
  CHECK(has(bad_batch("/v1/batch/put", R"({"key":"a","value":7})"), "neither a text nor"));
  CHECK(has(bad_batch("/v1/batch/put", R"({"key":"a","value":"1","values":[]})"), R"(a \"value\" and \"values\")"));
  CHECK(has(bad_batch("/v1/batch/put", R"({"value":"1"})"), R"(has no \"key\")"));
  CHECK(has(bad_batch("/v1/batch/put", R"({"key":"a","valeu":"1"})"), "'valeu'"));
  CHECK(has(bad_batch("/v1/batch/delete", R"({"key":"a","context":"?"})"), "not base64"));
  CHECK(has(bad_batch("/v1/batch/delete", R"({"items":["a"],"bucket":"b"})"), "options go in the address"));
  CHECK(has(bad_batch("/v1/batch/get?w=1", R"(["a"])"), "'w'"));
}

TEST_CASE("a batch of a thousand is taken, and one more is refused") {
  std::string lines;
  for (int i = 0; i < 1000; ++i) lines += "{\"key\":\"" + std::to_string(i) + "\"}\n";
  HttpClient client;
  client.send(request("POST /v1/batch/get", "", lines));
  int reads = 0;
  for (; !client.asked.empty(); ++reads) client.answer_with(port::GetReply{});
  CHECK(reads == 1000);
  CHECK(has(bad_batch("/v1/batch/get", lines + "{\"key\":\"more\"}"), "at most 1000 lines"));
  std::string numbers = "0";
  for (int i = 0; i < 1000; ++i) numbers += ",0";
  CHECK(has(bad_batch("/v1/batch/get", "[" + numbers + "]"), "at most 1000 items"));
  std::string values = "\"v\"";
  for (int i = 0; i < 1000; ++i) values += ",\"v\"";
  CHECK(
      has(bad_batch("/v1/batch/put", R"({"key":"a","values":[)" + values + "]}"), "line 1: a batch has at most 1000"));
}

TEST_CASE("answers that are many bytes in all are not gathered without end") {
  HttpClient client;
  client.send(request("POST /v1/batch/get", "", R"(["a","b","c"])"));
  client.answer_with(port::GetReply{{Bytes(65 * 1024 * 1024, 'x')}, "c"});
  client.answer_with(port::GetReply{{"small"}, "c"});
  client.answer_with(port::Failure{{ErrorCode::unavailable, "too few"}, {}});
  const std::string answer = client.send({});  // what follows the first value
  CHECK(has(answer, "OVERLOADED"));
  CHECK(has(answer, "UNAVAILABLE"));
}

TEST_CASE("the lines of a batch share one limit on their parts") {
  std::string line = R"({"end":{"keys":[0)";
  for (int i = 0; i < 20'000; ++i) line += ",0";
  CHECK(has(bad_batch("/v1/batch/put", line + "]}}\n" + line + "]}}\n"), "line 2 has more than 32768 parts"));
}

TEST_CASE("the content types of an export are stored") {
  HttpClient client;
  client.send(request("POST /v1/batch/put", "", R"({"key":"k","values":["<p>"],"content_types":["text/html"]})"));
  CHECK(format::large::type_in(client.newest<port::PutRequest>().value) == "text/html");
}
