#include <memory>
#include <string>

#include "base/base64.hpp"
#include "gateway/http/codecs/codec.hpp"
#include "gateway/http/codecs/representation.hpp"
#include "gateway/http/json/errors.hpp"
#include "gateway/http/json/results.hpp"
#include "gateway/http/routing/parameters.hpp"
#include "gateway/http/syntax/fields.hpp"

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
    std::string_view warning;
    if (!written.version && (request_.has("if-match") || request_.has("if-none-match")))
      warning =
          "the condition was not checked atomically, so a concurrent write may have passed it too: "
          "that needs an atomic key, or a bucket with atomic items";
    const Json json = json_as(results::Written(), WrittenView{.reply = written, .warning = warning});
    Response response = with_version(json_response(200, json), {.version = written.version.value_or(0)});
    if (written.context.empty()) return response;
    return std::move(response).with("Starling-Context", to_base64(written.context));
  }
};

class ListingCodec final : public Codec {
 public:
  using Codec::Codec;

  Response encode(const Call& call, Outcome&& outcome) override {
    std::optional<BytesView> bucket;
    if (const auto& query = endpoint_.target.query; query.contains("bucket")) bucket = query.at("bucket");
    return json_response(200, json_of_listing(call, std::get<port::ScanReply>(outcome), bucket));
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
