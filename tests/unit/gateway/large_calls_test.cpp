#include <doctest/doctest.h>

#include <algorithm>

#include "base/crc32.hpp"
#include "format/large/chunks.hpp"
#include "format/large/content.hpp"
#include "format/large/entry.hpp"
#include "format/reserved_bucket.hpp"
#include "store_node.hpp"
#include "test_client.hpp"

using namespace starling;
using namespace starling::gateway;
using namespace std::string_literals;

namespace {

/// A client beside a node that answers at once.
struct Beside {
  StoreNode node;
  TestClient client;

  /// The last two items of the response.
  msgpack::object_handle answer(std::string_view method, const Packed& params) {
    client.call(1, method, params);
    while (!client.asked.empty()) {
      const auto asked = std::exchange(client.asked, {});
      for (const auto& one : asked) client.session.reply(one.id, node.answer(one.request));
      client.session.feed({}, client.asked);
    }
    const Bytes bytes = client.take_bytes();
    return msgpack::unpack(bytes.data(), bytes.size());
  }
  std::string text(std::string_view method, const Packed& params) {
    std::ostringstream text;
    show(text, answer(method, params).get());
    return text.str();
  }
};

/// From a result that is a map.
const msgpack::object& field(const msgpack::object_handle& response, std::string_view name) {
  const auto& map = response.get().via.array.ptr[3].via.map;
  const auto* found = std::find_if(map.ptr, map.ptr + map.size, [&](const msgpack::object_kv& one) {
    return one.key.as<std::string_view>() == name;
  });
  REQUIRE(found != map.ptr + map.size);
  return found->val;
}
Bytes bytes_in(const msgpack::object& value) { return {value.via.bin.ptr, value.via.bin.size}; }

Bytes pattern(std::size_t size) {
  Bytes bytes(size, '\0');
  for (std::size_t i = 0; i < size; ++i) bytes[i] = static_cast<char>(i * 7 + i / 251);
  return bytes;
}

/// Piece by piece, as a client does; what commit answered.
std::string upload(Beside& beside, std::string_view key, BytesView bytes) {
  const auto begun = beside.answer("kv.upload_begin", array(key));
  const auto piece = field(begun, "piece").as<std::size_t>();
  Bytes token = bytes_in(field(begun, "upload"));
  for (std::size_t at = 0; at < bytes.size(); at += piece) {
    const auto written = beside.answer("kv.upload_write", array(bin(token), bin(bytes.substr(at, piece))));
    token = bytes_in(field(written, "upload"));
    CHECK(field(written, "offset").as<std::size_t>() == std::min(at + piece, bytes.size()));
  }
  return beside.text("kv.upload_commit", array(bin(token)));
}

}  // namespace

TEST_CASE("a large value goes in by pieces and comes out by ranges") {
  Beside beside;
  const Bytes bytes = pattern(9 * 1024 * 1024 + 5);
  CHECK(upload(beside, "film", bytes).starts_with(R"([1,1,null,{"siblings":1,)"));

  const auto read = beside.answer("kv.get", array("film", map("large", true)));
  const auto& value = field(read, "values").via.array.ptr[0];
  REQUIRE(value.type == msgpack::type::MAP);
  CHECK(value.via.map.ptr[0].val.as<std::size_t>() == bytes.size());
  const Bytes handle = bytes_in(value.via.map.ptr[1].val);
  const auto range = [&](std::uint64_t offset, std::uint64_t length) {
    return bytes_in(beside.answer("kv.read", array(bin(handle), offset, length)).get().via.array.ptr[3]);
  };
  CHECK(range(0, 8 * 1024 * 1024) == bytes.substr(0, 8 * 1024 * 1024));
  CHECK(range(1'000'000, 500'000) == bytes.substr(1'000'000, 500'000));
  CHECK(range(bytes.size() - 3, 1000) == bytes.substr(bytes.size() - 3));
  CHECK(range(bytes.size() + 10, 1000).empty());
  CHECK(beside.text("kv.exists", array("film")) == "[1,1,null,true]");
}

TEST_CASE("pieces of an upload may be written before those in front of them") {
  Beside beside;
  const Bytes bytes = pattern(9 * 1024 * 1024 + 5);
  const auto begun = beside.answer("kv.upload_begin", array("film"));
  const auto piece = field(begun, "piece").as<std::size_t>();
  const auto& ahead = field(begun, "ahead").via.array;
  REQUIRE(ahead.size > 0);
  const std::size_t stored = (ahead.size + 1) * piece;
  for (std::uint32_t i = ahead.size; i-- > 0;) {
    const Bytes token = bytes_in(ahead.ptr[i]);
    const auto written = beside.answer("kv.upload_write", array(bin(token), bin(bytes.substr((i + 1) * piece, piece))));
    CHECK(field(written, "offset").as<std::size_t>() == (i + 2) * piece);
  }
  const Bytes first = bytes_in(field(begun, "upload"));
  beside.answer("kv.upload_write", array(bin(first), bin(bytes.substr(0, piece))));
  const auto found = beside.answer("kv.upload_find", array(bin(first)));
  CHECK(field(found, "offset").as<std::size_t>() == stored);
  Bytes token = bytes_in(field(found, "upload"));
  for (std::size_t at = stored; at < bytes.size(); at += piece)
    token =
        bytes_in(field(beside.answer("kv.upload_write", array(bin(token), bin(bytes.substr(at, piece)))), "upload"));
  beside.answer("kv.upload_commit", array(bin(token)));
  const auto read = beside.answer("kv.get", array("film", map("large", true)));
  const Bytes handle = bytes_in(field(read, "values").via.array.ptr[0].via.map.ptr[1].val);
  CHECK(bytes_in(beside.answer("kv.read", array(bin(handle), 0, 8 * 1024 * 1024)).get().via.array.ptr[3]) ==
        bytes.substr(0, 8 * 1024 * 1024));
}

TEST_CASE("a commit refuses an upload with a gap, however far back, until it is filled") {
  for (const std::size_t pieces : {3, 40}) {
    Beside beside;
    beside.client.gateway.chunk_bytes = 100;
    beside.client.gateway.inline_bytes_max = 1000;
    const std::size_t piece = beside.client.gateway.piece_bytes();
    const Bytes bytes = pattern(pieces * piece);
    const auto write = [&](const Bytes& token, std::size_t number) {
      return beside.answer("kv.upload_write", array(bin(token), bin(bytes.substr(number * piece, piece))));
    };
    const Bytes start = bytes_in(field(beside.answer("kv.upload_begin", array("film")), "upload"));
    const auto first = write(start, 0);
    const Bytes skipped = bytes_in(field(first, "upload"));
    Bytes token = bytes_in(field(first, "ahead").via.array.ptr[0]);
    CHECK(beside.text("kv.upload_commit", array(bin(token))).contains("INVALID the upload lacks the bytes at 400"));
    for (std::size_t number = 2; number < pieces; ++number) token = bytes_in(field(write(token, number), "upload"));

    CHECK(beside.text("kv.upload_commit", array(bin(token))).contains("INVALID the upload lacks the bytes at 400"));
    CHECK(beside.text("kv.exists", array("film")) == "[1,1,null,false]");
    for (const Bytes& any : {start, token})
      CHECK(field(beside.answer("kv.upload_find", array(bin(any))), "offset").as<std::size_t>() == piece);
    write(skipped, 1);
    CHECK(beside.text("kv.upload_commit", array(bin(token), map("checksum", crc32(bytes)))).contains("siblings"));
  }
}

TEST_CASE("a commit after parallel pieces reads few of them, and a client that names its progress causes no others") {
  for (const bool names_progress : {false, true}) {
    Beside beside;
    beside.client.gateway.chunk_bytes = 100;
    beside.client.gateway.inline_bytes_max = 1000;
    const std::size_t piece = beside.client.gateway.piece_bytes();
    const auto begun = beside.answer("kv.upload_begin", array("film"));
    std::vector tokens{bytes_in(field(begun, "upload")), bytes_in(field(begun, "ahead").via.array.ptr[0])};
    std::size_t read_back = 0;
    beside.node.trouble = [&](const port::ClientRequest& asked) -> std::optional<Error> {
      const auto* get = std::get_if<port::GetRequest>(&asked);
      read_back += get != nullptr && get->key.kind == ring::KeyKind::chunk && !beside.node.keys[get->key.bytes].empty();
      return std::nullopt;
    };
    Bytes last;
    for (std::size_t number = 0; number < 50; ++number) {
      const std::size_t stored = names_progress && number > 0 ? (number - 1) * piece : 0;
      const auto written =
          beside.answer("kv.upload_write", array(bin(tokens[number]), bin(pattern(piece)), map("stored", stored)));
      tokens.push_back(bytes_in(field(written, "ahead").via.array.ptr[0]));
      last = bytes_in(field(written, "upload"));
    }
    CHECK((std::exchange(read_back, 0) == 0) == names_progress);
    CHECK(beside.text("kv.upload_commit", array(bin(last))).contains("siblings"));
    CHECK(read_back <= format::large::chunks_ahead_max);
  }
}

TEST_CASE("a token returns the checksum of its piece, and a commit compares one with the stored bytes") {
  Beside beside;
  const Bytes token = bytes_in(field(beside.answer("kv.upload_begin", array("film")), "upload"));
  const auto written = beside.answer("kv.upload_write", array(bin(token), "film", map("checksum", crc32("film"))));
  const Bytes end = bytes_in(field(written, "upload"));
  const auto found = beside.answer("kv.upload_find", array(bin(end)));
  CHECK(field(found, "checksum").as<std::uint32_t>() == crc32("film"));
  CHECK(field(found, "checksum_offset").as<std::size_t>() == 4);
  CHECK(bytes_in(field(found, "key")) == "film");
  CHECK(beside.text("kv.upload_commit", array(bin(end), map("checksum", crc32("file")))).contains("INVALID"));
  CHECK(beside.text("kv.exists", array("film")) == "[1,1,null,false]");
}

TEST_CASE("an upload of a few bytes becomes an ordinary value") {
  for (const Bytes& bytes : {""s, "hello"s, pattern(1024 * 1024), pattern(1024 * 1024 + 5)}) {
    Beside beside;
    upload(beside, "k", bytes);
    const auto read = beside.answer("kv.get", array("k"));
    CHECK(bytes_in(field(read, "values").via.array.ptr[0]) == bytes);
  }
}

TEST_CASE("a client that knows no large values is told the size and the way") {
  Beside beside;
  upload(beside, "film", pattern(9 * 1024 * 1024));
  const std::string told =
      "UNSUPPORTED the value has 9437184 bytes, too many for one answer: read it with kvcli get KEY -o FILE, with "
      "HTTP, "
      "or with kv.get and kv.read as docs\\/reference\\/protocol.md says";  // as the reader shows a slash
  CHECK(beside.text("kv.get", array("film")) == "[1,1,\"" + told + "\",null]");
  CHECK(beside.text("kv.mget", array(array("film", "none"))).starts_with("[1,1,null,[[\"" + told + "\",null],[null,"));
}

TEST_CASE("a scan names large values apart from the others") {
  TestClient client;
  client.call(1, "kv.scan", array());
  const Bytes stored =
      format::large::wrap({.value = format::large::Manifest{.upload = {}, .bytes = 10, .chunk_bytes = 5}, .type = {}});
  const Bytes typed = format::large::wrap({.value = "<p>"s, .type = "text/html"});
  CHECK(client.answer_with(port::ScanReply{.items = {{"k", {"small", stored, typed}, "c"}}, .cursor = {}})
            .starts_with(R"([1,1,null,{"items":[{"key":"k","values":["small","<p>"],"context":"c",)"
                         R"("content_types":["","text/html"],"large":[{"size":10,"read":")"));
}

TEST_CASE("what looks like an envelope is written and read as the text that it is") {
  Beside beside;
  const Bytes text =
      format::large::wrap({.value = format::large::Manifest{.upload = {}, .bytes = 10, .chunk_bytes = 5}, .type = {}});
  beside.text("kv.put", array("k", bin(text)));
  CHECK(bytes_in(field(beside.answer("kv.get", array("k", map("large", true))), "values").via.array.ptr[0]) == text);
  beside.text("kv.mput", array(array(array("m", bin(text)))));
  CHECK(bytes_in(field(beside.answer("kv.get", array("m")), "values").via.array.ptr[0]) == text);
}

TEST_CASE("an upload whose answer was lost goes on where it was") {
  Beside beside;
  const Bytes token = bytes_in(field(beside.answer("kv.upload_begin", array("film")), "upload"));
  beside.answer("kv.upload_write", array(bin(token), bin(pattern(3 * 1024 * 1024))));
  const auto found = beside.answer("kv.upload_find", array(bin(token)));
  CHECK(field(found, "offset").as<std::size_t>() == 3 * 1024 * 1024);
  beside.answer("kv.upload_write", array(bin(token), bin(pattern(3 * 1024 * 1024))));
  beside.answer("kv.upload_write", array(bin(bytes_in(field(found, "upload"))), bin("end")));
  CHECK(field(beside.answer("kv.upload_find", array(bin(token))), "offset").as<std::size_t>() == 3 * 1024 * 1024 + 3);
}

TEST_CASE("an upload that was aborted is over") {
  Beside beside;
  const Bytes token = bytes_in(field(beside.answer("kv.upload_begin", array("film")), "upload"));
  CHECK(beside.text("kv.upload_abort", array(bin(token))) == "[1,1,null,null]");
  CHECK(beside.text("kv.upload_write", array(bin(token), "x")).starts_with("[1,1,\"NOT_FOUND this upload is over"));
}

TEST_CASE("no upload begins where the node refuses it") {
  Beside beside;
  beside.client.gateway.older_member = [](const ring::PeerFeature&) { return "n3"; };
  CHECK(beside.text("kv.upload_begin", array("film")).starts_with(R"([1,1,"UNSUPPORTED node n3 runs a release)"));
  CHECK(beside.node.writes == 0);
}

TEST_CASE("mistakes with large values are named") {
  Beside beside;
  CHECK(beside.text("kv.upload_write", array("token", "x")) ==
        R"([1,1,"INVALID this names no upload: an upload's token is used exactly as it was answered",null])");
  CHECK(beside.text("kv.read", array("handle", 0, 10)) ==
        R"([1,1,"INVALID this names no large value: a handle is used exactly as kv.get answered it",null])");
  CHECK(beside.text("kv.read", array("handle", 0, 9'000'000)) ==
        R"([1,1,"INVALID a length must be at most 8388608",null])");
  CHECK(beside.text("kv.read", array("handle", "0", 9)) ==
        R"([1,1,"MALFORMED an offset must be a natural number",null])");
  CHECK(beside.text("kv.upload", array()) == R"([1,1,"UNSUPPORTED there is no method 'kv.upload'",null])");
  CHECK(beside.text("kv.get", array("k", map("bucket", ring::reserved_bucket))) ==
        R"([1,1,"INVALID the cluster keeps that bucket for itself: choose another name",null])");
  CHECK(beside.text("kv.scan", array(map("bucket", ring::reserved_bucket))).starts_with(R"([1,1,"INVALID)"));
}

TEST_CASE("of the parts that a client asks for at once few are gathered at a time, and small requests pass them") {
  Beside beside;
  constexpr std::size_t part = 1024 * 1024;
  const Bytes bytes = pattern(9 * part);
  upload(beside, "film", bytes);
  const auto read = beside.answer("kv.get", array("film", map("large", true)));
  const Bytes handle = bytes_in(field(read, "values").via.array.ptr[0].via.map.ptr[1].val);
  for (std::size_t i = 0; i < 9; ++i) beside.client.call(i, "kv.read", array(bin(handle), i * part, part));
  CHECK(beside.client.asked.size() == 2 * part / format::large::chunk_bytes);
  beside.client.call(9, "kv.get", array("small"));
  CHECK(beside.client.newest<port::GetRequest>().key.key() == "small");

  // The answers are not read for a while.
  const auto answer_all = [&] {
    while (!beside.client.asked.empty()) {
      for (const auto& one : std::exchange(beside.client.asked, {}))
        beside.client.session.reply(one.id, beside.node.answer(one.request));
      beside.client.session.feed({}, beside.client.asked);
    }
  };
  answer_all();
  CHECK(beside.client.session.unread_bytes() < 3 * part);

  std::size_t got = 0;
  while (beside.client.session.has_output()) {
    const Bytes answers = beside.client.take_bytes();
    for (std::size_t at = 0; at < answers.size();) {
      const auto answer = msgpack::unpack(answers.data(), answers.size(), at);
      const auto number = answer.get().via.array.ptr[1].as<std::size_t>();
      if (number < 9) CHECK(bytes_in(answer.get().via.array.ptr[3]) == bytes.substr(number * part, part));
      ++got;
    }
    CHECK(beside.client.session.wants_input());
    beside.client.session.feed({}, beside.client.asked);
    answer_all();
  }
  CHECK(got == 10);
}

TEST_CASE("a commit on slow disks still records that its manifest has landed, so that its space can be reclaimed") {
  Beside beside;
  beside.client.gateway.chunk_bytes = 100;
  beside.client.gateway.inline_bytes_max = 1000;
  beside.node.trouble = [](const port::ClientRequest& request) -> std::optional<Error> {
    const auto* put = std::get_if<port::PutRequest>(&request);
    if (put == nullptr || put->timeout.value_or(2s) >= 1s) return std::nullopt;
    return Error{ErrorCode::in_doubt, "a commit takes a second"};
  };
  SUBCASE("the replicas keep in step") {}
  SUBCASE("every read meets the replica that lags") { beside.node.unanimous = false; }
  upload(beside, "film", pattern(2000));
  const auto is_final = [](const auto& stored) {
    if (ring::classify(stored.first) != ring::KeyKind::upload_entry) return false;
    return format::large::decode_entry(stored.second.back().value).value().is_final();
  };
  CHECK(std::ranges::count_if(beside.node.keys, is_final) == 1);
}
