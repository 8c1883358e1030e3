/// The C++ client passes tests/conformance, as clients in other languages do (docs/reference/protocol.md).
#include <doctest/doctest.h>

#include <cstdlib>
#include <fstream>
#include <future>
#include <mutex>
#include <nlohmann/json.hpp>
#include <set>

#include "client/answer.hpp"
#include "client/cluster_view.hpp"
#include "client/error.hpp"
#include "client/request.hpp"
#include "fake_node.hpp"
#include "starling/client.hpp"

namespace starling::client {
namespace {

using namespace std::chrono_literals;
using Json = nlohmann::json;

Json read(const std::string& name) {
  const char* folder = std::getenv("CONFORMANCE");
  std::ifstream file(std::string(folder ? folder : "tests/conformance") + "/" + name);
  return Json::parse(file);
}

Bytes from_hex(std::string text) {
  std::erase(text, ' ');
  Bytes bytes;
  for (std::size_t i = 0; i < text.size(); i += 2)
    bytes += static_cast<char>(std::stoi(text.substr(i, 2), nullptr, 16));
  return bytes;
}

Bytes bytes_of(const Json& value) {
  if (value.is_string()) return value.get<std::string>();
  if (value.contains("hex")) return from_hex(value["hex"]);
  Bytes many;
  for (int left = value["times"]; left > 0; --left) many += value["text"].get<std::string>();
  return many;
}

Bytes bytes_of(const Json& object, const char* field) {
  return object.contains(field) ? bytes_of(object[field]) : Bytes();
}

std::vector<std::string> all_of(const Json& values) {
  std::vector<std::string> all;
  for (const Json& value : values) all.push_back(bytes_of(value));
  return all;
}

std::uint64_t token_in(const Json& row) { return std::stoull(row["token"].get<std::string>(), nullptr, 16); }

api::Level level_of(const Json& object, const char* field) {
  if (!object.contains(field)) return {};
  if (object[field].is_number()) return api::Level::number(object[field]);
  if (object[field] == "one") return api::Level::one();
  return object[field] == "all" ? api::Level::all() : api::Level::quorum();
}

Request request_of(const Json& row) {
  using protocol::method;
  const std::string call = row["call"];
  const Bytes key = bytes_of(row, "key"), bucket = bytes_of(row, "bucket");
  const RequestTerms terms{std::chrono::milliseconds(row.value("timeout_ms", 0)), row.value("request_id", 0ULL)};
  api::WriteOptions writing{.bucket = bucket,
                            .context = bytes_of(row, "context"),
                            .w = level_of(row, "w"),
                            .sloppy = row.value("sloppy", false)};
  if (row.contains("ttl_ms")) writing.ttl = std::chrono::milliseconds(row.value("ttl_ms", 0));
  if (row.contains("replace")) writing.replace = row.value("replace", false);
  const api::ReadOptions reading{.bucket = bucket, .r = level_of(row, "r")};
  const Bytes value = bytes_of(row, "value"), upload = bytes_of(row, "upload");
  if (call == "touch") return {method("kv.touch"), {key, writing.ttl->count()}, writing, terms};
  if (call == "atomic_add") return {method("atomic.add"), {key, row.value("integer", 0L)}, api::AtomicOptions(), terms};
  if (call == "atomic_put")
    return {method("atomic.put"), {key, value}, api::AtomicOptions{.if_version = row.value("if_version", 0U)}, terms};
  if (call == "hello") return hello_request(row["client"].get<std::string>());
  if (call == "ring") return {method("cluster.ring"), {}};
  if (call == "look") {
    Request look(method("kv.get"), {key}, reading, terms);
    look.add(protocol::large, true);
    return look;
  }
  const protocol::Method& plain = *protocol::find_method("kv." + call);
  if (call == "put") return {plain, {key, value}, writing, terms};
  if (call == "delete" || call == "upload_begin") return {plain, {key}, writing, terms};
  if (call == "upload_write") return {plain, {upload, value}, writing, terms};
  if (call.starts_with("upload")) return {plain, {upload}, writing, terms};
  if (call == "read")
    return {plain, {bytes_of(row["handle"]), row.value("offset", 0UL), row.value("length", 0UL)}, reading, terms};
  if (call != "scan") return {plain, {key}, reading, terms};
  const api::ScanOptions scan{.bucket = bucket,
                              .prefix = bytes_of(row, "prefix"),
                              .cursor = bytes_of(row, "cursor"),
                              .limit = row["limit"],
                              .keys_only = row.value("keys_only", false),
                              .r = level_of(row, "r")};
  return {plain, {}, scan, terms};
}

void check(const api::Error& error, const Json& wanted) {
  CHECK(name_of(error.code) == wanted["name"].get<std::string>());
  CHECK((error.outcome == api::Outcome::in_doubt) == (wanted["outcome"] == "in_doubt"));
  CHECK(error.acked == all_of(wanted["acked"]));
  if (wanted.contains("message")) CHECK(error.message == wanted["message"].get<std::string>());
}

void check(const api::Written& written, const Json& wanted) {
  CHECK(written.siblings == wanted["siblings"].get<std::uint32_t>());
  CHECK(written.context == bytes_of(wanted["context"]));
  CHECK(written.stand_ins == all_of(wanted["stand_ins"]));
}

void check(const api::Reading& reading, const Json& wanted) {
  CHECK(reading.values == all_of(wanted["values"]));
  CHECK(reading.ttl.count() == wanted.value("ttl_ms", 0));
  CHECK(reading.context == bytes_of(wanted["context"]));
}

TEST_CASE("conformance: where keys are placed") {
  const Json data = read("placement.json");
  for (const Json& row : data["tokens"]) {
    const Token token = token_of(bytes_of(row["bucket"]), bytes_of(row["key"]));
    CHECK(token.value == token_in(row));
    CHECK(partition_of(token, 256) == row["partition_of_256"].get<std::size_t>());
  }
  for (const Json& row : data["partitions"])
    CHECK(partition_of(Token{token_in(row)}, row["partitions"]) == row["partition"].get<std::size_t>());
  const Bytes packed = from_hex(data["ring"]);
  ClusterView view;
  view.learn(decode<api::RingInfo>(wire::Reader(packed)).value());
  for (const Json& row : data["members"]) {
    std::vector<std::string> replicas;
    for (std::uint32_t member : view.replicas_of(token_of(bytes_of(row["bucket"]), bytes_of(row["key"]))))
      replicas.push_back(view.members()[member].id);
    CHECK(replicas == all_of(row["replicas"]));
  }
  for (const Json& row : data["collections"])
    CHECK(collection_token_of(bytes_of(row["bucket"]), bytes_of(row["collection"])).value == token_in(row));
}

TEST_CASE("conformance: the bytes of requests") {
  const Json data = read("requests.json");
  for (const Json& row : data["requests"]) {
    CAPTURE(row["about"].get<std::string>());
    Bytes message;
    append_request(message, 1, request_of(row));
    CHECK(message == from_hex(row["bytes"]));
  }
}

TEST_CASE("conformance: what answers mean") {
  const Json data = read("answers.json");
  for (const auto& [about, row] : data["answers"].items()) {
    CAPTURE(about);
    const Bytes bytes = from_hex(row["bytes"]);
    wire::Reader reader(bytes);
    const wire::Reader error(reader.skip()), result(reader.skip());
    if (!wire::Reader(error).nil()) {
      check(decode_error(error), row["error"]);
    } else if (row.contains("written")) {
      check(decode<api::Written>(result).value(), row["written"]);
    } else if (row.contains("atomic")) {
      const auto got = decode<api::AtomicWritten>(result).value();
      CHECK(Json{{"applied", got.applied}, {"value", got.value}, {"version", got.version}} == row["atomic"]);
    } else if (row.contains("reading")) {
      check(decode<api::Reading>(result).value(), row["reading"]);
    } else {
      check(decode<api::Reading>(result).error(), row["error"]);
    }
  }
}

/// A case of calls.json: two nodes that give its replies, and a client that does its calls.
class Case {
 public:
  Case(const Json& row, const Json& answers) : row_(row), answers_(answers) {
    const Bytes ring = ring_of({{"first", first_.address()}, {"second", second_.address()}});
    first_.set_ring(ring);
    second_.set_ring(ring);
  }

  void run() {
    const bool silent = row_["replies"][0] == "silence";
    auto client = api::Client::open({.nodes = {first_.address(), second_.address()},
                                     .timeout = std::chrono::milliseconds(row_.value("timeout_ms", 60'000)),
                                     .attempt_timeout = silent ? 200ms : 60s});
    for (const Json& call : row_["calls"]) {
      const Bytes key = bytes_of(call["key"]);
      if (call["call"] == "get") {
        take(read_, client->get(key));
      } else {
        const bool as_read = call.value("context", Json()) == "of the call before";
        const api::WriteOptions options{.context = as_read ? read_->context : bytes_of(call, "context")};
        const bool puts = call["call"] == "put";
        take(written_, puts ? client->put(key, bytes_of(call["value"]), options) : client->remove(key, options));
      }
    }
  }

  void check_all() const {
    CAPTURE(row_["about"].get<std::string>());
    const Json& ends = row_["ends"];
    CHECK(ends.contains("done") == !error_);
    if (error_ && error_->outcome == api::Outcome::in_doubt) CHECK(error_->acked == all_of(ends["in_doubt"]));
    if (error_ && error_->outcome == api::Outcome::refused)
      CHECK(name_of(error_->code) == ends["refused"].get<std::string>());
    if (!error_ && written_) check(*written_, answers_[ends["done"].get<std::string>()]["written"]);
    if (!error_ && !written_) check(*read_, answers_[ends["done"].get<std::string>()]["reading"]);
    CHECK(request_ids_.size() <= 1);
    if (!row_.contains("requests")) return;
    std::vector<Asked> wanted;
    for (const Json& request : row_["requests"]) wanted.emplace_back(request["method"], bytes_of(request, "context"));
    CHECK(asked_ == wanted);
  }

 private:
  using Asked = std::pair<std::string, std::string>;  ///< a method, and the context that came with it

  template <class T>
  void take(std::optional<T>& place, api::Result<T> result) {
    if (result) {
      place = *std::move(result);
    } else {
      error_ = std::move(result).error();
    }
  }

  std::optional<FakeNode::Reply> reply(std::string_view method, wire::Reader params) {
    std::lock_guard lock(mutex_);
    Asked& asked = asked_.emplace_back(method, "");
    for (std::size_t left = params.array(); left > 1; --left) params.skip();
    for (std::size_t left = params.map(); left > 0; --left) {
      const BytesView name = params.bytes();
      wire::Reader value(params.skip());
      if (name == "context") asked.second = value.bytes();
      if (name == "request_id") request_ids_.insert(value.natural());
    }
    const Json& replies = row_["replies"];
    const std::string next = replies[std::min(asked_.size(), replies.size()) - 1];
    if (next == "silence") return std::nullopt;
    if (next == "lost") return FakeNode::hang_up();
    return FakeNode::Reply{from_hex(answers_[next]["bytes"])};
  }

  const Json& row_;
  const Json& answers_;
  std::mutex mutex_;
  std::vector<Asked> asked_;
  std::set<std::uint64_t> request_ids_;
  std::optional<api::Reading> read_;
  std::optional<api::Written> written_;
  std::optional<api::Error> error_;
  FakeNode first_{"first", [this](std::string_view method, wire::Reader params) { return reply(method, params); }};
  FakeNode second_{"second", [this](std::string_view method, wire::Reader params) { return reply(method, params); }};
};

TEST_CASE("conformance: how calls end, and what is repeated") {
  const Json rows = read("calls.json")["cases"], answers = read("answers.json")["answers"];
  std::vector<std::unique_ptr<Case>> cases;
  std::vector<std::future<void>> runs;  // at once, as some wait until their time is up
  for (const Json& row : rows) {
    Case& added = *cases.emplace_back(std::make_unique<Case>(row, answers));
    runs.push_back(std::async(std::launch::async, [&added] { added.run(); }));
  }
  for (std::future<void>& run : runs) run.get();
  for (const auto& one : cases) one->check_all();
}

}  // namespace
}  // namespace starling::client
