#include <memory>
#include <string>

#include "base/base64.hpp"
#include "gateway/http/codecs/codec.hpp"
#include "gateway/http/codecs/representation.hpp"
#include "gateway/http/json/errors.hpp"
#include "gateway/http/routing/parameters.hpp"
#include "gateway/http/syntax/fields.hpp"
#include "gateway/results/ttl.hpp"
#include "redis/encoding/value_json.hpp"

namespace starling::gateway::http {

namespace {

class ReadCodec final : public Codec {
 public:
  using Codec::Codec;

  /// Keeps the handle of a kv.read. That operation reads no bytes, and the response names the range to stream.
  Result<Body> decode_head(Operation& operation) override {
    if (const auto* read = std::get_if<op::Read>(&operation.action)) manifest_ = read->value;
    return Body::none;
  }

  Response encode(const Call& call, Outcome&& outcome) override {
    auto* read = std::get_if<port::GetReply>(&outcome);
    if (read == nullptr) return represent(request_, manifest_);
    const auto& query = endpoint_.target.query;
    return represent(request_, std::move(*read), query.contains("raw") && read_flag(query.at("raw")) == true,
                     call.signer());
  }

 private:
  format::large::Manifest manifest_;
};

/// A put, a delete, or the commit of an upload.
class WriteCodec final : public Codec {
 public:
  using Codec::Codec;

  Result<Body> decode_head(Operation& operation) override {
    auto* commit = std::get_if<op::UploadCommit>(&operation.action);
    if (commit != nullptr) commit->find_end = true;
    op::Put& put = commit != nullptr ? commit->put : std::get<op::Put>(operation.action);
    if (request_.has("if-match") || request_.has("if-none-match")) {
      put.precondition = read_precondition(request_);
      for (const std::string& tag : put.precondition->none_match)
        if (tag != "*" && !(tag.starts_with('"') && tag.find('"', 1) == tag.size() - 1))
          return fail(ErrorCode::invalid,
                      "If-None-Match must be *, or ETags in double quotes with commas between them");
    }
    put.read_first = endpoint_.route->smaller_store;
    if (put.read_first || put.tombstone) return Body::none;
    put.content_type = read_content_type(request_);
    if (put.key.kind == ring::KeyKind::item) return Body::document;
    return commit != nullptr ? Body::none : Body::value;
  }

  Result<> decode_body(Operation& operation, Bytes body) override {
    std::get<op::Put>(operation.action).value = std::move(body);
    return {};
  }

  Response encode(const Call&, Outcome&& outcome) override {
    const auto& written = std::get<port::PutReply>(outcome);
    Json json = Json::object();
    add_written(json, written);
    if (!written.version && (request_.has("if-match") || request_.has("if-none-match")))
      json["warning"] =
          "the condition was not checked atomically, so a concurrent write may have passed it too: "
          "that needs an atomic key, or a bucket with atomic items";
    Response response = with_version(json_response(200, json), {.version = written.version.value_or(0)});
    if (written.context.empty()) return response;
    return std::move(response).with("Starling-Context", to_base64(written.context));
  }
};

void add_scanned(Json& object, const port::ScanReply::Item& item, const large::Signer& signer) {
  if (item.version != 0 && !item.context.empty()) object["item_version"] = item.version;
  if (item.version == 0 || !item.context.empty())
    return add_read(object, item.values, item.context, item.ttls_ms, signer);
  starling::redis::add_value(object, item.type, item.values.front());
  object["version"] = item.version;
  if (const std::uint64_t ttl_ms = ttl_of_key(item.ttls_ms); ttl_ms != 0) object["ttl_ms"] = ttl_ms;
}

class ListingCodec final : public Codec {
 public:
  using Codec::Codec;

  Response encode(const Call& call, Outcome&& outcome) override {
    const auto& page = std::get<port::ScanReply>(outcome);
    if (!call.method->has(protocol::limit))
      return json_response(
          200, {{call.method->writes() ? "deleted" : "count", page.count}, {"after", to_base64(page.cursor)}});
    Json items = Json::array();
    for (const auto& item : page.items) {
      Json one = Json::object();
      if (!item.collection.empty()) one["collection"] = json_of_bytes(item.collection);
      one["key"] = json_of_bytes(item.key);
      if (item.deleted) one["deleted"] = true;
      if (!call.options.keys_only) add_scanned(one, item, call.signer(item.key));
      items.push_back(std::move(one));
    }
    Json json = Json::object();
    if (const auto& query = endpoint_.target.query; query.contains("bucket"))
      json["bucket"] = json_of_bytes(query.at("bucket"));
    json["items"] = Json::array();
    json[call.method->has(protocol::position) ? "position" : "after"] = to_base64(page.cursor);
    if (page.more) json["more"] = true;
    if (!page.more && call.method->has(protocol::position)) json["caught_up"] = true;
    json["items"] = std::move(items);  // last: adding a member copies the others
    return json_response(200, json);
  }
};

}  // namespace

std::unique_ptr<Codec> value_codec(const Request& request, const Endpoint& endpoint) {
  if (endpoint.method->permission == Permission::read) return std::make_unique<ReadCodec>(request, endpoint);
  return std::make_unique<WriteCodec>(request, endpoint);
}

std::unique_ptr<Codec> listing_codec(const Request& request, const Endpoint& endpoint) {
  return std::make_unique<ListingCodec>(request, endpoint);
}

}  // namespace starling::gateway::http
