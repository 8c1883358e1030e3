#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "causal/codec.hpp"
#include "channel_client.hpp"
#include "gateway/http/json/json.hpp"
#include "gateway/http/routing/parameters.hpp"
#include "gateway/http/session.hpp"
#include "gateway/http/syntax/handles.hpp"
#include "gateway/text/session.hpp"
#include "names.hpp"
#include "test_client.hpp"

namespace starling::gateway {

/// A valid request for one method over one protocol.
struct Sample {
  const Method* method{};
  Caller::Via via{};
  Bytes bytes;
  const Route* route{};
};

/// Generates requests from the method table, and serves them. It holds a large value, an item and an open upload.
struct SampleStore : TinyStore {
  SampleStore() {
    const large::UploadToken stored = upload(noise(inline_max + 1));
    commit(stored).value();
    manifest = {stored.upload, stored.bytes, chunk};
    open = upload("");
    run<port::PutReply>("item.put", op::Put{*ring::Key::make_item("", "film", "film"), "1"}).value();
  }

  /// Adds a user for each kind of grant, whose token is "stl_" and its name. The cluster key's token is "stl_key".
  void secure(SecurityMode mode = SecurityMode::secured) {
    const std::vector<std::pair<std::string, ring::Grants>> users{
        {"admin", {.admin = true}},      {"backup", {.backup = true}},
        {"monitor", {.monitor = true}},  {"nothing", {}},
        {"other", {.write = {"other"}}}, {"read_all", {.read_all = true}},
        {"reader", {.read = {""}}},      {"write_all", {.write_all = true}},
        {"writer", {.write = {""}}},     {"yonder", {.link = true}}};
    policy = {.upgrade = ring::Upgrade::to_0_4, .secret = Secret{7}};
    for (const auto& [name, grants] : users) policy.users.push_back({name, hash_token("stl_" + name), {}, grants});
    gateway.access.set_policy(policy);
    gateway.access.set_key_tokens({hash_token("stl_key")});
    gateway.access.set_mode(mode);
    open = signed_with(policy.secret, open);
    remote.tls = true;
  }

  large::Signer signer() const { return {policy.secret, key.bytes}; }

  /// Returns a request for every method over every protocol, route and verb.
  std::vector<Sample> samples() const {
    std::vector<Sample> all;
    for (const Method& method : protocol::methods) {
      const Packed options = method.strict ? map() : map("large", true);
      if (method.rpc) all.push_back({&method, Caller::Via::msgpack, rpc_request(method, options)});
      if (!method.text_verb.empty()) all.push_back({&method, Caller::Via::text, Bytes(method.text_verb) + " film\n"});
      for (const Route& route : method.routes)
        for (std::string_view verb : route.verbs)
          all.push_back({&method, Caller::Via::http, http_request(method, route, verb), &route});
    }
    return all;
  }

  Bytes rpc_request(const Method& method, const Packed& options) const {
    std::vector<Packed> params;
    for (const Option* one : method.parameters) params.push_back(parameter(method, one->name));
    params.push_back(options);
    return request(1, method.name, list(params));
  }

  std::unique_ptr<Conversation> connect(Caller::Via via) {
    if (via == Caller::Via::text) return std::make_unique<TextSession>(gateway, text_user);
    std::unique_ptr<Conversation> session = std::make_unique<Session>(gateway);
    if (via == Caller::Via::http) session = std::make_unique<http::Session>(gateway);
    session->set_remote(remote);
    return session;
  }

  /// Sends bytes on a new connection, closes the client's side, and returns all output.
  Bytes exchange(Caller::Via via, BytesView bytes, std::size_t piece_bytes = Bytes::npos) {
    const auto session = connect(via);
    std::vector<Asked> asked;
    Bytes output;
    const auto settle = [&] {
      do {
        for (Asked& one : std::exchange(asked, {})) session->reply(one.id, answer(std::move(one.request)));
        session->take_output(output);
        session->wrote(session->unread_bytes());
        session->feed({}, asked);
      } while (!asked.empty() || session->has_output());
    };
    for (; !bytes.empty(); bytes.remove_prefix(std::min(piece_bytes, bytes.size()))) {
      session->feed(bytes.substr(0, piece_bytes), asked);
      settle();
    }
    const bool owes = session->end(asked);
    settle();
    ensure(session->in_flight() == 0 && (session->closing() || !owes), "a client waits for ever");
    return output;
  }

  format::large::Manifest manifest;
  large::UploadToken open;
  ring::Policy policy;
  Remote remote{.address = "192.0.2.1:5000"};
  std::string text_user;

 private:
  Packed parameter(const Method& method, std::string_view name) const {
    if (name == "key" && method.permission == Permission::backup) return bin(key.bytes);
    if (name == "keys" || name == "nodes") return array("film", "other");
    if (name == "items") return array(array("a", "1"), array("b", "2"));
    if (name == "peers" || name == "addresses") return array("127.0.0.1:4702");
    if (name == "upload") return bin(encode(open));
    if (name == "id") return bin(fmt::format("{:016x}{:016x}", open.upload.begun.unix_ms, open.upload.chance));
    if (name == "handle") return bin(signer().handle(manifest));
    if (name == "clock") return bin(causal::encode(causal::VersionVector()));
    if (name == "required") return bin(causal::encode(causal::Seen()));
    if (name == "action") return bin("clear");
    if (name == "token_hash") return bin(Bytes(64, 'a'));
    if (Names("offset length partition integer ttl_ms time_ms version replicas").contains(name)) return {"\x05"};
    return bin("film");
  }

  Bytes http_request(const Method& method, const Route& route, std::string_view verb) const {
    std::string target(route.path);
    if (target.ends_with("{key}")) target = target.substr(0, target.find('{')) + "film";
    if (target.ends_with("{value}")) target = http::path_of(manifest, signer(), route.path.substr(0, 3));
    if (target.ends_with("{upload}")) target = http::path_of(open, route.path.substr(0, 3));
    target += '?';
    for_each_in_query(method, route, [&](const protocol::QueryParameter& one) {
      const protocol::Type type = one.option->type;
      const char* text = type == protocol::Type::bytes ? "film" : type == protocol::Type::ttl ? "5m" : "5";
      if (method.parameters.contains(one.option)) target += fmt::format("{}={}&", one.name, text);
    });

    const bool has_value =
        method.has(protocol::value) || method.has(protocol::atomic_value) || method.has(protocol::item_value);
    Bytes body = route.path.ends_with('}') && has_value ? "film" : "";
    if (route.format == Format::batch || route.format == Format::batch_delete) body = R"([{"key":"film","value":"1"}])";
    if (route.format == Format::pairs && verb != "GET")
      body = R"([{"key":{"encoding":"string","data":"film"},"value":{"encoding":"binary","data":"AA=="}}])";
    if (route.format == Format::json && verb == "POST") {
      auto object = http::Json::object();
      for (const Option* one : method.parameters)
        object[std::string(one->name)] = http::json_of_msgpack(parameter(method, one->name).bytes);
      body = http::to_text(object);
    }
    return fmt::format("{} {} HTTP/1.1\r\nContent-Length: {}\r\n\r\n{}", verb, target, body.size(), body);
  }
};

/// Returns an HTTP request with text inserted before the first `mark`.
inline Bytes inserted(Bytes bytes, std::string_view mark, std::string_view text) {
  bytes.insert(std::min(bytes.find(mark), bytes.size()), text);
  return bytes;
}

/// Returns a request that logs in first: with a hello whose msgid is 0, or with a header.
inline Bytes with_token(Caller::Via via, const Bytes& bytes, std::string_view token) {
  if (via == Caller::Via::msgpack) return request(0, "hello", array(map("token", token))) + bytes;
  return inserted(bytes, "\r\n", via == Caller::Via::http ? fmt::format("\r\nAuthorization: Bearer {}", token) : "");
}

}  // namespace starling::gateway
