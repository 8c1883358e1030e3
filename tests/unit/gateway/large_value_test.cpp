#include <doctest/doctest.h>

#include "format/large/content.hpp"
#include "gateway/operation/upload_token.hpp"

using namespace starling;
using namespace starling::format::large;
using namespace starling::gateway::large;
using namespace std::string_literals;

namespace {
const UploadId some_upload{.begun = {1'700'000'000'000}, .chance = 0xfedcba9876543210};
const Manifest some_manifest{.upload = some_upload, .bytes = 5'000'000'000, .chunk_bytes = 262'144};
}  // namespace

TEST_CASE("a plain value is stored as it is") {
  for (const Bytes& value : {""s, "hello"s, "\0\xff"s, Bytes(100, '\xff')}) {
    CHECK(wrap({.value = value, .type = {}}) == value);
    CHECK(unwrap(value) == Content{.value = value, .type = {}});
  }
}

TEST_CASE("a value keeps its content type, and a large one where its bytes are") {
  const Content page{.value = "<p>"s, .type = "text/html"};
  CHECK(unwrap(wrap(page)) == page);
  for (const Bytes& type : {""s, "video/mp4"s}) {
    const Content film{.value = some_manifest, .type = type};
    CHECK(unwrap(wrap(film)) == film);
    CHECK(unwrap(wrap(film)).size() == 5'000'000'000);
  }
}

TEST_CASE("a user's bytes stay what they are, even if they are those of an envelope") {
  Bytes value = wrap({.value = some_manifest, .type = {}});
  for (int depth = 0; depth < 3; ++depth) {
    const Bytes stored = wrap({.value = value, .type = {}});
    CHECK(stored != value);
    CHECK(unwrap(stored) == Content{.value = value, .type = {}});
    value = stored;
  }
}

TEST_CASE("what only begins like an envelope is a plain value") {
  const Bytes whole = wrap({.value = some_manifest, .type = "a/b"});
  for (std::size_t size = 0; size < whole.size(); ++size) {
    const Bytes part = whole.substr(0, size);
    CHECK(unwrap(part) == Content{.value = part, .type = {}});
    CHECK(unwrap(wrap({.value = part, .type = {}})) == Content{.value = part, .type = {}});
  }
  CHECK(unwrap(whole + "x") == Content{.value = whole + "x", .type = {}});
}

TEST_CASE("a token and a handle come back whole, and with a typing error not at all") {
  const UploadToken token{.upload = some_upload, .key = ring::Key::make("b", "k\0"s).value(), .bytes = 1'048'576};
  const Bytes written = encode(token);
  const auto read = decode_upload_token(written);
  REQUIRE(read);
  CHECK(read->upload == token.upload);
  CHECK(read->key == token.key);
  CHECK(read->bytes == token.bytes);
  CHECK(decode_manifest(encode(some_manifest)).value() == some_manifest);

  for (std::size_t i = 0; i < written.size(); ++i) {
    Bytes changed = written;
    changed[i] = static_cast<char>(changed[i] ^ 1);
    CHECK(decode_upload_token(changed).error().code == ErrorCode::invalid);
    CHECK_FALSE(decode_upload_token(written.substr(0, i)));
  }
  CHECK_FALSE(decode_manifest(written));
  CHECK_FALSE(decode_upload_token(encode(some_manifest)));
}
