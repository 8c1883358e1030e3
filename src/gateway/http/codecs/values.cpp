#include <memory>
#include <string>

#include "base/base64.hpp"
#include "gateway/http/codecs/codec.hpp"
#include "gateway/http/codecs/entries.hpp"
#include "gateway/http/codecs/representation.hpp"
#include "gateway/http/json/entries.hpp"
#include "gateway/http/json/errors.hpp"
#include "gateway/http/json/results.hpp"
#include "gateway/http/routing/parameters.hpp"
#include "gateway/http/syntax/fields.hpp"
#include "port/version_context.hpp"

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
    if (!endpoint_.route->result.empty())
      return entry_response(request_, call, std::get<port::GetReply>(outcome), preview());
    Response response = read == nullptr ? represent(request_, manifest_)
                                        : represent(request_, std::move(*read), wants_bytes(), call.signer());
    if (is_v2() && response.status == 412) return error_response({ErrorCode::condition_failed, value_has_changed});
    return response;
  }

 private:
  bool wants_bytes() const {
    const auto& query = endpoint_.target.query;
    return is_v2() || (query.contains("raw") && read_flag(query.at("raw")) == true);
  }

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
    if (is_conditional(request_)) {
      put.precondition = read_precondition(request_);
      for (const std::string& tag : put.precondition->none_match)
        if (tag != "*" && !(tag.starts_with('"') && tag.find('"', 1) == tag.size() - 1))
          return fail(ErrorCode::invalid,
                      "If-None-Match must be *, or ETags in double quotes with commas between them");
    } else if (is_v2() && put.context && put.key.kind == ring::KeyKind::item) {
      // The context of an atomic item is a condition on its version.
      if (const auto version = port::version_in(*put.context, put.key.atomic_item().token))
        put.precondition = Precondition{.match = std::vector{std::to_string(*version)}};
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

  Response encode(const Call& call, Outcome&& outcome) override {
    const auto& written = std::get<port::PutReply>(outcome);
    std::string_view warning;
    if (!written.version && is_conditional(request_))
      warning =
          "the condition was not checked atomically, so a concurrent write may have passed it too: "
          "that needs an atomic key, or a bucket with atomic items";
    JsonText json = is_v2() ? json_of<documents::EntryWritten>(WrittenView{written, call.other_kind, warning})
                            : json_as(results::Written(), WrittenView{.reply = written, .warning = warning});
    Response response = with_version(json_response(200, std::move(json)), {.version = written.version.value_or(0)});
    if (is_v2() || written.context.empty()) return response;
    return std::move(response).with("Starling-Context", to_base64(written.context));
  }
};

class ListingCodec final : public Codec {
 public:
  using Codec::Codec;

  Response encode(const Call& call, Outcome&& outcome) override {
    return json_response(200, json_of_page(call, std::get<port::ScanReply>(outcome)));
  }

 private:
  JsonText json_of_page(const Call& call, const port::ScanReply& page) const {
    std::optional<BytesView> bucket;
    if (const auto& query = endpoint_.target.query; query.contains("bucket")) bucket = query.at("bucket");
    const std::string_view document = endpoint_.route->result;
    if (document == "EntryPage")
      return json_of<documents::EntryPage>(bucket, EntryViews{{page, call}, preview()}, page.cursor);
    if (document == "EntryChanges") return json_of<documents::EntryChanges>(EntryViews{{page, call}, preview()}, page);
    if (document == "AtomicEntryPage")
      return json_of<documents::AtomicEntryPage>(bucket, AtomicEntryViews{{page, call}, preview()}, page.cursor);
    return json_of_listing(call, page, bucket);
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
