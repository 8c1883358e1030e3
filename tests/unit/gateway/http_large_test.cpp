#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>

#include "base/crc32.hpp"
#include "format/large/chunks.hpp"
#include "gateway/http/json/json.hpp"
#include "http_client.hpp"
#include "store_node.hpp"

using namespace starling;
using namespace starling::gateway::http;
using gateway::noise;

namespace {

constexpr std::size_t piece_bytes = 200'000;

const Bytes film = noise(9'500'000);

/// Connections to one node that keeps what it is given.
struct Server {
  gateway::StoreNode node;
  std::uint64_t uploads = 0;
  std::string older_member{};

  /// What a client is answered that sends these bytes and reads all. Each time on a new connection.
  std::string ask(const std::string& bytes) {
    HttpClient client;
    client.gateway.random = [this] { return ++uploads; };
    client.gateway.older_member = [this](const ring::PeerFeature&) { return older_member; };
    std::string answer;
    std::string_view rest = bytes;
    while (!client.session.closing()) {
      const std::string_view piece = client.session.wants_input() ? rest.substr(0, piece_bytes) : rest.substr(0, 0);
      rest.remove_prefix(piece.size());
      const std::size_t before = answer.size();
      answer += client.send(piece);
      const bool asked = !client.asked.empty();
      for (auto& one : std::exchange(client.asked, {})) {
        client.session.reply(one.id, node.answer(std::move(one.request)));
        answer += client.take();
      }
      if (piece.empty() && !asked && answer.size() == before) break;
    }
    return answer;
  }
  std::string put(std::string_view path, std::string_view body, std::string_view fields = {}) {
    return ask(request("PUT " + std::string(path), fields, body));
  }
  /// Returns the path of a new upload of the key k.
  std::string begin(std::string_view fields = {}, std::string_view body = {}) {
    const std::string url = field_of(ask(request("POST /v1/uploads?key=k", fields, body)), "Location");
    return url.substr(url.find("/v1/"));
  }
  std::string get(std::string_view path, std::string_view fields = {}) {
    return ask(request("GET " + std::string(path), fields));
  }
};

std::string in_chunks(std::string_view line, std::string_view body) {
  std::string text = request(line, "Transfer-Encoding: chunked\r\n");
  constexpr std::size_t chunk = 0x10000;
  for (; !body.empty(); body.remove_prefix(std::min(chunk, body.size()))) {
    const std::string_view part = body.substr(0, chunk);
    text += fmt::format("{:x}\r\n", part.size()) + std::string(part) + "\r\n";
  }
  return text + "0\r\n\r\n";
}

}  // namespace

TEST_CASE("a value of any size is written and read like a small one") {
  Server server;
  CHECK(status_of(server.put("/v1/kv/film", film)) == 200);
  const std::string whole = server.get("/v1/kv/film");
  CHECK(status_of(whole) == 200);
  CHECK(body_of(whole) == film);
  CHECK(field_of(whole, "Content-Length") == "9500000");
  CHECK(!field_of(whole, "Starling-Context").empty());

  CHECK(status_of(server.ask(in_chunks("PUT /v1/kv/piped", film))) == 200);
  CHECK(body_of(server.get("/v1/kv/piped")) == film);
  CHECK(server.node.read(*ring::Key::make({}, "piped")).values.size() == 1);
  CHECK(status_of(server.ask(in_chunks("PUT /v1/kv/short", "text"))) == 200);
  CHECK(server.node.read(*ring::Key::make({}, "short")).values.front() == "text");
  CHECK(status_of(server.ask(in_chunks("PUT /v1/kv/clip", film.substr(0, 3'000'000)))) == 200);
  CHECK(server.node.read(*ring::Key::make({}, "clip")).values.front() == film.substr(0, 3'000'000));

  const std::string head = server.ask(request("HEAD /v1/kv/film"));
  CHECK(field_of(head, "Content-Length") == "9500000");
  CHECK(body_of(head).empty());
}

TEST_CASE("where no large value may begin, its writer is told why, and nothing is written") {
  Server server;
  server.older_member = "n3";
  for (const std::string& answer : {server.put("/v1/kv/film", film), server.ask(request("POST /v1/uploads?key=film"))})
    CHECK(body_of(answer).find("node n3 runs a release") != std::string::npos);
  CHECK(server.node.writes == 0);
  CHECK(status_of(server.put("/v1/kv/small", "text")) == 200);
}

TEST_CASE("a body that does not say how long it becomes is sent on before it is whole") {
  Server server;
  const std::string begun = in_chunks("PUT /v1/kv/film", film);
  server.ask(begun.substr(0, 1'000'000));
  CHECK(server.node.writes == 0);
  server.ask(begun.substr(0, 2'000'000));
  CHECK(server.node.writes > 4);
}

TEST_CASE("a download goes on where it was, if the value is still the same") {
  Server server;
  server.put("/v1/kv/film", film);
  const std::string etag = field_of(server.ask(request("HEAD /v1/kv/film")), "ETag");
  const std::string rest = server.get("/v1/kv/film", "Range: bytes=4000000-\r\nIf-Match: " + etag + "\r\n");
  CHECK(status_of(rest) == 206);
  CHECK(field_of(rest, "Content-Range") == "bytes 4000000-9499999/9500000");
  CHECK(body_of(rest) == film.substr(4'000'000));
  CHECK(body_of(server.get("/v1/kv/film", "Range: bytes=-3\r\n")) == film.substr(film.size() - 3));
  CHECK(status_of(server.get("/v1/kv/film", "Range: bytes=9500000-\r\n")) == 416);

  const std::string context = field_of(server.ask(request("HEAD /v1/kv/film")), "Starling-Context");
  server.put("/v1/kv/film", noise(9'000'000), "Starling-Context: " + context + "\r\n");
  CHECK(status_of(server.get("/v1/kv/film", "Range: bytes=4000000-\r\nIf-Match: " + etag + "\r\n")) == 412);
  CHECK(status_of(server.get("/v1/kv/film", "Range: bytes=4000000-\r\nIf-Range: " + etag + "\r\n")) == 200);
}

TEST_CASE("no type is stored while some node would show it to its clients") {
  Server server;
  server.older_member = "n3";
  server.put("/v1/kv/page", "<p>", "Content-Type: text/html\r\n");
  CHECK(server.node.read(*ring::Key::make({}, "page")).values == std::vector<Bytes>{"<p>"});
}

TEST_CASE("a value comes back as the type that it was written with") {
  Server server;
  server.put("/v1/kv/film", film, "Content-Type: video/mp4\r\n");
  CHECK(field_of(server.get("/v1/kv/film"), "Content-Type") == "video/mp4");
  server.put("/v1/kv/page", "<p>", "Content-Type: text/html\r\n");
  const std::string page = server.get("/v1/kv/page");
  CHECK(field_of(page, "Content-Type") == "text/html");
  CHECK(body_of(page) == "<p>");
  CHECK(has(field_of(page, "Content-Security-Policy"), "sandbox"));
  server.put("/v1/kv/form", "a=b", "Content-Type: application/x-www-form-urlencoded\r\n");
  CHECK(field_of(server.get("/v1/kv/form"), "Content-Type") == "text/plain; charset=utf-8");

  CHECK(has(server.get("/v1/kv/page", "Accept: application/json\r\n"), R"("values":["<p>"])"));
}

TEST_CASE("what looks like an envelope is stored and read as the bytes that it is") {
  Server server;
  server.put("/v1/kv/page", "<p>", "Content-Type: text/html\r\n");
  const Bytes envelope = server.node.read(*ring::Key::make({}, "page")).values.front();
  server.put("/v1/kv/copy", envelope);
  CHECK(body_of(server.get("/v1/kv/copy")) == envelope);
  server.ask(request("POST /v1/batch/put", "", Json{{{"key", "c"}, {"value", json_of_bytes(envelope)}}}.dump()));
  CHECK(body_of(server.get("/v1/kv/c")) == envelope);
  CHECK(body_of(server.get("/get?key=c")) == envelope);
}

TEST_CASE("large siblings are named, and read one by one or all together") {
  Server server;
  server.put("/v1/kv/film", film, "Content-Type: video/mp4\r\n");
  server.put("/v1/kv/film", "short");
  const std::string siblings = server.get("/v1/kv/film");
  CHECK(status_of(siblings) == 300);
  const Json values = Json::parse(body_of(siblings))["values"];
  REQUIRE(values.size() == 2);
  CHECK(values[0]["size"] == film.size());
  CHECK(values[0]["type"] == "video/mp4");
  CHECK(values[1] == "short");
  const std::string path = values[0]["path"];
  CHECK(body_of(server.get(path)) == film);
  CHECK(body_of(server.get(path, "Range: bytes=0-9\r\n")) == film.substr(0, 10));
  CHECK(status_of(server.get(path, "If-Match: \"other\"\r\n")) == 412);
  CHECK(status_of(server.get(path, "If-None-Match: *\r\n")) == 304);
  CHECK(status_of(server.get(path + "x")) == 400);

  const std::string parts = server.get("/v1/kv/film", "Accept: multipart/mixed\r\n");
  CHECK(status_of(parts) == 300);
  CHECK(field_of(parts, "Content-Length") == std::to_string(body_of(parts).size()));
  CHECK(has(parts, "Content-Type: video/mp4\r\n\r\n" + film + "\r\n--value-"));
  CHECK(has(parts, "\r\n\r\nshort\r\n--value-"));
}

TEST_CASE("of a large value that did not arrive as a whole the key shows nothing") {
  Server server;
  server.put("/v1/kv/film", "before");
  const std::string whole = request("PUT /v1/kv/film", "", film);
  server.ask(whole.substr(0, whole.size() - 1));
  CHECK(body_of(server.get("/v1/kv/film")) == "before");
}

TEST_CASE("a condition that does not hold ends a large write before its body has come") {
  Server server;
  server.put("/v1/kv/film", "there");
  const std::string begun = request("PUT /v1/kv/film", "If-None-Match: *\r\n", film).substr(0, 1'000'000);
  CHECK(status_of(server.ask(begun)) == 412);
  CHECK(server.uploads == 0);
  CHECK(status_of(server.put("/v1/kv/new", film, "If-None-Match: *\r\n")) == 200);
  CHECK(body_of(server.get("/v1/kv/new")) == film);
}

TEST_CASE("a large value that is gone when it is read is an error, and no broken answer") {
  Server server;
  server.put("/v1/kv/film", film);
  std::erase_if(server.node.keys, [](const auto& key) { return key.second.front().value.size() > 100'000; });
  CHECK(status_of(server.get("/v1/kv/film")) == 404);
}

TEST_CASE("an upload goes on where it was, and is a value when it is ended") {
  Server server;
  const std::string begun = server.ask(request("POST /v1/uploads?key=my%20film"));
  CHECK(status_of(begun) == 201);
  const std::string address = field_of(begun, "Location");
  const std::string path = address.substr(address.find("/v1/"));
  const std::string whole = request("PUT " + path, "", film);
  server.ask(whole.substr(0, 6'000'000));

  const std::size_t offset = std::stoul(field_of(server.ask(request("HEAD " + path)), "Starling-Offset"));
  CHECK(offset > 5'000'000);
  CHECK(offset < 6'000'000);
  const auto rest_from = [&](std::size_t from) {
    return server.put(path, film.substr(from), fmt::format("Content-Range: bytes {}-9499999/9500000\r\n", from));
  };
  const std::string gap = rest_from(offset + format::large::chunk_bytes);
  CHECK(status_of(gap) == 409);
  CHECK(field_of(gap, "Starling-Offset") == std::to_string(offset));
  CHECK(body_of(rest_from(offset)) == "{\"offset\":9500000}\n");
  CHECK(status_of(server.get("/v1/kv/my%20film")) == 404);
  CHECK(status_of(server.ask(request("POST " + path, "Content-Type: video/mp4\r\n"))) == 200);
  const std::string read = server.get("/v1/kv/my%20film");
  CHECK(body_of(read) == film);
  CHECK(field_of(read, "Content-Type") == "video/mp4");
}

TEST_CASE("an upload that is sent again from its beginning does no harm, and one with other bytes is refused") {
  Server server;
  const std::string address = field_of(server.ask(request("POST /v1/uploads?key=k")), "Location");
  const std::string path = address.substr(address.find("/v1/"));
  server.ask(request("PUT " + path, "", film).substr(0, 3'000'000));
  CHECK(status_of(server.put(path, film)) == 200);
  CHECK(status_of(server.put(path, noise(9'000'000))) == 400);
}

TEST_CASE("an upload that was given up takes no more") {
  Server server;
  const std::string address = field_of(server.ask(request("POST /v1/uploads?key=k")), "Location");
  const std::string path = address.substr(address.find("/v1/"));
  CHECK(status_of(server.ask(request("DELETE " + path))) == 204);
  CHECK(status_of(server.put(path, "text")) == 404);
  CHECK(status_of(server.ask(request("POST " + path))) == 404);
  CHECK(status_of(server.put("/v1/uploads/AAAA", "text")) == 400);
}

TEST_CASE("an upload is not committed before its declared size has arrived") {
  Server server;
  const std::string path = server.begin();
  CHECK(status_of(server.put(path, "ab", "Content-Range: bytes 0-1/1048578\r\n")) == 400);
  CHECK(status_of(server.put(path, film.substr(0, 1048576), "Content-Range: bytes 0-1048575/1048578\r\n")) == 200);
  const std::string early = server.ask(request("POST " + path));
  CHECK(status_of(early) == 409);
  CHECK(field_of(early, "Starling-Offset") == "1048576");
  CHECK(status_of(server.put(path, Bytes(2'000'000, 'z'))) == 400);
  CHECK(status_of(server.put(path, "ab", "Content-Range: bytes 1048576-1048577/1048578\r\n")) == 200);
  CHECK(status_of(server.ask(request("POST " + path))) == 200);
  CHECK(body_of(server.get("/v1/kv/k")) == film.substr(0, 1048576) + "ab");

  const std::string interrupted = server.begin();
  server.ask(request("PUT " + interrupted, "", film).substr(0, 1'000'000));
  CHECK(status_of(server.ask(request("POST " + interrupted))) == 409);
}

TEST_CASE("an upload is not committed after its piece was cut off anywhere") {
  for (const bool chunked : {false, true})
    for (const std::size_t size : {1000, 1048576, 1100000})
      for (const std::size_t percent : {0, 1, 10, 50, 99}) {
        CAPTURE(fmt::format("chunked {}, {} % of {}", chunked, percent, size));
        Server server;
        const std::string path = server.begin();
        const Bytes value = film.substr(0, size);
        const std::string whole = chunked ? in_chunks("PUT " + path, value) : request("PUT " + path, "", value);
        const std::size_t head = whole.find("\r\n\r\n") + 16;
        server.ask(whole.substr(0, head + (whole.size() - head) * percent / 100));
        CHECK(status_of(server.ask(request("POST " + path))) == 409);
        CHECK(status_of(server.get("/v1/kv/k")) == 404);
        CHECK(status_of(server.ask(whole)) == 200);
        CHECK(status_of(server.ask(request("POST " + path))) == 200);
        CHECK((body_of(server.get("/v1/kv/k")) == value));
      }
}

TEST_CASE("a later piece that is cut off before its first chunk prevents the commit") {
  for (const std::size_t size : {2000, 1048576}) {
    Server server;
    const std::string path = server.begin();
    server.put(path, film.substr(0, 1048576), "Content-Range: bytes 0-1048575/*\r\n");
    const std::string range = fmt::format("Content-Range: bytes 1048576-{}/*\r\n", 1048575 + size);
    const std::string piece = request("PUT " + path, range, film.substr(0, size));
    server.ask(piece.substr(0, 1000));
    CHECK(status_of(server.ask(request("POST " + path))) == 409);
    CHECK(status_of(server.ask(piece)) == 200);
    CHECK(status_of(server.ask(request("POST " + path))) == 200);
  }
}

TEST_CASE("a repeated commit writes nothing new, and is refused with other options or after an abort") {
  Server server;
  const std::string path = server.begin();
  server.put(path, "film");
  for (int twice = 0; twice < 2; ++twice) CHECK(status_of(server.ask(request("POST " + path))) == 200);
  for (const char* other : {"?ttl=1h", "?replace=1"})
    CHECK(status_of(server.ask(request("POST " + path + other))) == 412);
  CHECK(status_of(server.ask(request("DELETE " + path))) == 204);
  for (const char* id : {"", "?request_id=7"}) CHECK(status_of(server.ask(request("POST " + path + id))) == 404);
  CHECK(body_of(server.get("/v1/kv/k")) == "film");
}

TEST_CASE("an upload that is resumed with another file is refused by its size or its checksum") {
  constexpr std::size_t half = 1048576;
  Server server;
  const std::string path = server.begin();
  server.ask(request("PUT " + path, "", film.substr(0, 2 * half)).substr(0, half + 1000));
  const auto resume = [&](std::size_t size) {
    const std::string range = fmt::format("Content-Range: bytes {}-{}/{}\r\n", half, size - 1, size);
    return status_of(server.put(path, Bytes(size - half, 'z'), range));
  };
  CHECK(resume(3 * half) == 409);
  CHECK(resume(2 * half - 1) == 409);
  CHECK(resume(2 * half) == 200);
  const auto commit = [&](BytesView value) {
    return status_of(server.ask(request(fmt::format("POST {}?checksum={:08x}", path, crc32(value)))));
  };
  CHECK(commit(Bytes(2 * half, 'z')) == 412);
  CHECK(status_of(server.get("/v1/kv/k")) == 404);
  CHECK(commit(film.substr(0, half) + Bytes(half, 'z')) == 200);
}

TEST_CASE("any request of an upload may name the content type") {
  for (const int typed : {0, 1, 2}) {
    const auto fields = [&](int step) { return step == typed ? "Content-Type: video/mp4\r\n" : ""; };
    Server server;
    const std::string path = server.begin(fields(0));
    server.put(path, "film", fields(1));
    server.ask(request("POST " + path, fields(2)));
    CHECK(field_of(server.get("/v1/kv/k"), "Content-Type") == "video/mp4");
  }
}

TEST_CASE("an empty JSON object counts as no body") {
  Server server;
  const std::string path = server.begin("Content-Type: application/json\r\n", "{}");
  CHECK(status_of(server.ask(request("POST " + path, "", R"({"w":1})"))) == 400);
  CHECK(status_of(server.ask(request("POST " + path, "", "{ }\n"))) == 200);
  CHECK(field_of(server.get("/v1/kv/k"), "Content-Type") == "text/plain; charset=utf-8");
  CHECK(status_of(server.ask(request("DELETE /v1/kv/k", "", "{}"))) == 200);
}

TEST_CASE("a large put writes the same manifest again only for the same request id and bytes") {
  Server server;
  Bytes last;
  server.node.trouble = [&](const port::ClientRequest& asked) -> std::optional<Error> {
    if (const auto* put = std::get_if<port::PutRequest>(&asked); put && put->key.key() == "k") last = put->value;
    return std::nullopt;
  };
  const auto manifest_of = [&](const std::string& id, const Bytes& value) {
    CHECK(status_of(server.put("/v1/kv/k?request_id=" + id, value)) == 200);
    return last;
  };
  const Bytes first = manifest_of("57", film);
  CHECK(manifest_of("57", film) == first);
  CHECK(manifest_of("57", "other" + film.substr(5)) != first);
  CHECK(manifest_of("58", film) != first);
}
