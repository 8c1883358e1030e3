#include <doctest/doctest.h>

#include <pthread.h>

#include <csignal>
#include <future>
#include <map>
#include <sstream>

#include "fake_node.hpp"
#include "starling/client.hpp"

using namespace starling;
using namespace std::chrono_literals;
using client::FakeNode;

namespace {

constexpr std::size_t mebibyte = 1024 * 1024;

/// Bytes of which no two pieces are the same.
std::string bytes_of(std::size_t size) {
  std::string bytes(size, '\0');
  for (std::size_t i = 0; i < size; ++i) bytes[i] = static_cast<char>((i * 2654435761U) >> 13);
  return bytes;
}

/// What nodes do with large values, all of them as one. A token is the upload's name and how far it has come.
class Vault {
 public:
  std::map<std::string, std::string> uploads;
  std::map<std::string, std::string> values;  ///< by key; a large one is read by its key too
  std::map<std::string, int> asked;
  std::string seen;  ///< the context of the last commit
  int ahead = 0;     ///< so many further places it names in each answer about an upload
  int sent_ahead = 0;
  std::map<std::size_t, std::uint64_t> checksums;  ///< by the end of their piece

  std::optional<FakeNode::Reply> answer(std::string_view method, wire::Reader params) {
    const std::lock_guard lock(mutex_);
    ++asked[std::string(method)];
    params.array();
    const std::string name(params.bytes());
    if (method == "kv.get") return tell(name);
    if (method == "kv.put") return store(name, std::string(params.bytes()));
    if (method == "kv.delete") return values.erase(name), written(0);
    if (method == "kv.read") return part(name, params);
    if (method == "kv.upload_begin") return uploads[name], reached(name, 0);
    const std::string upload = name.substr(0, name.find('@'));
    if (method == "kv.upload_find") return reached(upload, uploads.at(upload).size(), offset_in(name));
    if (method == "kv.upload_abort") return uploads.erase(upload), FakeNode::result([](auto& p) { p.pack_nil(); });
    if (method == "kv.upload_write" && name.ends_with("ahead")) ++sent_ahead;
    if (method == "kv.upload_write") return append(upload, offset_in(name), params);
    if (method == "kv.upload_commit") return store(upload, uploads.at(upload));
    return FakeNode::error("UNSUPPORTED", "no such method");
  }

  FakeNode::Script script() {
    return [this](std::string_view method, wire::Reader params) { return answer(method, params); };
  }

 private:
  static void pack_name(wire::Packer& packer, std::string_view name) { wire::pack_str(packer, name); }

  static std::size_t offset_in(const std::string& token) { return std::stoull(token.substr(token.find('@') + 1)); }

  static FakeNode::Reply written(int siblings) {
    return FakeNode::result([=](wire::Packer& packer) {
      packer.pack_map(1);
      pack_name(packer, "siblings");
      packer.pack(siblings);
    });
  }
  FakeNode::Reply store(const std::string& key, std::string value) {
    values[key] = std::move(value);
    return written(1);
  }
  FakeNode::Reply reached(const std::string& upload, std::size_t offset, std::size_t found_from = 0) const {
    return FakeNode::result([=, this](wire::Packer& packer) {
      const bool checks = checksums.contains(found_from);
      packer.pack_map((ahead > 0 ? 4 : 3) + (checks ? 2 : 0));
      if (checks) packer.pack("checksum").pack(checksums.at(found_from)).pack("checksum_offset").pack(found_from);
      pack_name(packer, "upload");
      wire::pack_bin(packer, upload + '@' + std::to_string(offset));
      pack_name(packer, "offset");
      packer.pack(offset);
      pack_name(packer, "piece");
      packer.pack(mebibyte);
      if (ahead == 0) return;
      pack_name(packer, "ahead");
      packer.pack_array(static_cast<std::uint32_t>(ahead));
      for (std::size_t i = 1; i <= static_cast<std::size_t>(ahead); ++i)
        wire::pack_bin(packer, upload + '@' + std::to_string(offset + i * mebibyte) + " ahead");
    });
  }
  FakeNode::Reply append(const std::string& upload, std::size_t offset, wire::Reader& params) {
    const BytesView bytes = params.bytes();
    for (std::size_t left = params.map(); left > 0; --left) {
      const bool is_checksum = params.bytes() == "checksum";
      wire::Reader value(params.skip());
      if (is_checksum) checksums[offset + bytes.size()] = value.natural();
    }
    std::string& held = uploads.at(upload);
    if (offset % mebibyte != 0) return FakeNode::error("INVALID", "a piece lies behind the last one");
    held.resize(offset);  // a repetition is the same again
    held.append(bytes);
    return reached(upload, held.size());
  }
  FakeNode::Reply tell(const std::string& key) {
    return FakeNode::result([&](wire::Packer& packer) {
      packer.pack_map(2);
      pack_name(packer, "context");
      wire::pack_bin(packer, "context of " + key);
      pack_name(packer, "values");
      packer.pack_array(values.contains(key) ? 1 : 0);
      if (!values.contains(key)) return;
      if (values[key].size() <= 8 * mebibyte) return wire::pack_bin(packer, values[key]);
      packer.pack_map(2);
      pack_name(packer, "size");
      packer.pack(values[key].size());
      pack_name(packer, "read");
      wire::pack_bin(packer, key);
    });
  }
  FakeNode::Reply part(const std::string& key, wire::Reader& params) {
    const std::uint64_t offset = params.natural();
    const std::uint64_t length = params.natural();
    if (!values.contains(key)) return FakeNode::error("NOT_FOUND", "the value was replaced");
    return FakeNode::result(
        [&](auto& packer) { wire::pack_bin(packer, BytesView(values[key]).substr(offset, length)); });
  }

  std::mutex mutex_;
};

api::Client open_client(std::vector<std::string> nodes) {
  auto client = api::Client::open({.nodes = std::move(nodes), .timeout = 60s, .attempt_timeout = 60s});
  REQUIRE(client);
  return *std::move(client);
}

}  // namespace

TEST_CASE("a value of many pieces comes out as it went in, from stream to stream") {
  Vault vault;
  const FakeNode node("a", vault.script());
  api::Client client = open_client({node.address()});
  const std::string film = bytes_of(21 * mebibyte + 12'345);
  std::istringstream in(film);
  const auto written = client.put_from("film", in);
  REQUIRE(written);
  CHECK(written->siblings == 1);
  CHECK(vault.values["film"] == film);
  std::ostringstream out;
  const auto there = client.get_to("film", out);
  REQUIRE(there);
  CHECK(there->values.front().size == film.size());
  CHECK(there->context == "context of film");
  CHECK(out.str() == film);
}

TEST_CASE("pieces are sent before those in front of them are stored, where the node names places for them") {
  Vault vault;
  vault.ahead = 3;
  const FakeNode node("a", vault.script());
  api::Client client = open_client({node.address()});
  const std::string film = bytes_of(21 * mebibyte + 12'345);
  std::istringstream in(film);
  REQUIRE(client.put_from("film", in));
  CHECK(vault.values["film"] == film);
  CHECK(vault.asked["kv.upload_write"] == 22);
  CHECK(vault.sent_ahead > 10);
}

TEST_CASE("a value that fits one request takes one") {
  for (const std::size_t size : {std::size_t{0}, std::size_t{5}, 8 * mebibyte, 8 * mebibyte + 1}) {
    Vault vault;
    const FakeNode node("a", vault.script());
    api::Client client = open_client({node.address()});
    std::istringstream in(bytes_of(size));
    REQUIRE(client.put_from("k", in));
    CHECK(vault.asked["kv.put"] == (size <= 8 * mebibyte ? 1 : 0));
    std::ostringstream out;
    REQUIRE(client.get_to("k", out));
    CHECK(out.str() == in.str());
  }
}

TEST_CASE("where a node breaks in the middle another one goes on") {
  Vault vault;
  int left = 4;
  const FakeNode dying("a", [&](std::string_view method, wire::Reader params) -> std::optional<FakeNode::Reply> {
    if (--left < 0) return FakeNode::hang_up();
    return vault.answer(method, params);
  });
  const FakeNode other("b", vault.script());
  api::Client client = open_client({dying.address(), other.address()});
  std::istringstream in(bytes_of(40 * mebibyte + 1));
  REQUIRE(client.put_from("film", in));
  left = 4;
  std::ostringstream out;
  REQUIRE(client.get_to("film", out));
  CHECK(out.str() == in.str());
}

TEST_CASE("an upload that ended half-way goes on in another client") {
  Vault vault;
  const FakeNode node("a", vault.script());
  const std::string film = bytes_of(30 * mebibyte + 7);
  std::string token;
  {
    api::Client client = open_client({node.address()});
    api::Upload upload(client, "film", {});
    REQUIRE(upload.write(std::string_view(film).substr(0, 20 * mebibyte)));
    token = upload.token();
    CHECK(upload.stored() > 0);
  }
  CHECK(vault.values.empty());
  api::Client client = open_client({node.address()});
  auto upload = api::Upload::go_on(client, token, {});
  REQUIRE(upload);
  CHECK(upload->stored() >= 4 * mebibyte);
  REQUIRE(upload->write(std::string_view(film).substr(upload->stored())));
  REQUIRE(upload->commit());
  CHECK(vault.values["film"] == film);
}

TEST_CASE("an upload resumes only from a source that begins with its bytes") {
  Vault vault;
  const FakeNode node("a", vault.script());
  api::Client client = open_client({node.address()});
  const std::string film = bytes_of(14 * mebibyte + 7);
  api::Upload first(client, "film", {});
  REQUIRE(first.write(std::string_view(film).substr(0, 12 * mebibyte)));
  const std::string token = first.token();
  const auto stored = first.stored();
  REQUIRE(first.commit());  // the fake keeps the upload open, with more bytes than the token knows

  for (const std::string& other : {"x" + film.substr(1), film.substr(0, stored - 1)}) {
    std::istringstream in(other);
    const auto refused = api::Upload::go_on(client, token, {}, api::source_of(in));
    REQUIRE(!refused);
    CHECK(refused.error().code == api::ErrorCode::invalid);
  }
  std::istringstream in(film);
  auto upload = api::Upload::go_on(client, token, {}, api::source_of(in));
  REQUIRE(upload);
  CHECK(upload->stored() == stored);
  REQUIRE(upload->write(std::string_view(film).substr(static_cast<std::size_t>(in.tellg()))));
  REQUIRE(upload->commit());
  CHECK((vault.values["film"] == film));
}

TEST_CASE("a range of a value is read, and ends where the value does") {
  Vault vault;
  const FakeNode node("a", vault.script());
  api::Client client = open_client({node.address()});
  for (const std::size_t size : {std::size_t{100}, 10 * mebibyte}) {
    vault.values["k"] = bytes_of(size);
    const auto there = client.look("k");
    REQUIRE(there);
    const api::AnyValue& value = there->values.front();
    CHECK(value.is_large() == (size > 100));
    for (const api::Range range : {api::Range{0, 10}, api::Range{size / 2 - 1, mebibyte + 2}, api::Range{size - 5, 50},
                                   api::Range{size, 1}, api::Range{size + 5, 1}, api::Range{3, UINT64_MAX}}) {
      const auto part = client.read(value, range);
      REQUIRE(part);
      CHECK(*part == vault.values["k"].substr(std::min(range.from, size), range.length));
    }
  }
}

TEST_CASE("a source that fails leaves no value and no upload") {
  Vault vault;
  const FakeNode node("a", vault.script());
  api::Client client = open_client({node.address()});
  int calls = 0;
  const auto written = client.put_from("k", [&](std::span<char> room) -> api::Result<std::size_t> {
    if (++calls == 100) return api::Error{api::ErrorCode::storage_failed, {}, "the tape is torn", {}};
    return room.size();
  });
  REQUIRE(!written);
  CHECK(written.error().message == "the tape is torn");
  CHECK(written.error().outcome == api::Outcome::refused);
  CHECK(vault.asked["kv.upload_abort"] == 1);
  CHECK(vault.values.empty());
}

TEST_CASE("where all nodes are gone a piece is refused, and the commit is in doubt") {
  Vault vault;
  std::string_view dies_at;
  const FakeNode node("a", [&](std::string_view method, wire::Reader params) -> std::optional<FakeNode::Reply> {
    if (method == dies_at) return FakeNode::hang_up();
    return vault.answer(method, params);
  });
  api::Client client = open_client({node.address()});
  const std::string film = bytes_of(9 * mebibyte);
  for (const auto& [method, outcome] :
       {std::pair("kv.upload_write", api::Outcome::refused), std::pair("kv.upload_commit", api::Outcome::in_doubt)}) {
    dies_at = method;
    std::istringstream in(film);
    const auto written = client.put_from("film", in, {.timeout = 4s});
    REQUIRE(!written);
    CHECK(written.error().outcome == outcome);
  }
}

TEST_CASE("a value that is replaced while it is read ends as not found") {
  Vault vault;
  const FakeNode node("a", vault.script());
  api::Client client = open_client({node.address()});
  vault.values["k"] = bytes_of(9 * mebibyte);
  const auto there = client.look("k");
  REQUIRE(there);
  vault.values.clear();
  const auto part = client.read(there->values.front(), api::Range{0, 1});
  REQUIRE(!part);
  CHECK(part.error().code == api::ErrorCode::not_found);
}

TEST_CASE("a large value can be deleted without having been read") {
  Vault vault;
  const FakeNode node("a", vault.script());
  api::Client client = open_client({node.address()});
  vault.values["k"] = bytes_of(9 * mebibyte);
  REQUIRE(client.remove("k"));
  CHECK(vault.values.empty());
}

TEST_CASE("a node that goes while it is written to sends the program no signal") {
  Vault vault;
  const FakeNode node("a", vault.script());
  api::Client client = open_client({node.address()});
  std::promise<bool> blocked;
  client.look("k", {}, [&](const auto&) {
    sigset_t signals;
    pthread_sigmask(SIG_BLOCK, nullptr, &signals);
    blocked.set_value(sigismember(&signals, SIGPIPE) == 1);
  });
  CHECK(blocked.get_future().get());
}
