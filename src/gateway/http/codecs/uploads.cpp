#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "format/large/chunks.hpp"
#include "gateway/http/codecs/codec.hpp"
#include "gateway/http/json/documents.hpp"
#include "gateway/http/json/errors.hpp"
#include "gateway/http/routing/origin.hpp"
#include "gateway/http/syntax/fields.hpp"
#include "gateway/http/syntax/handles.hpp"

namespace starling::gateway::http {

namespace {

/// Reads offset and total size from "Content-Range: bytes 100-199/200", as `curl -C 100 -T FILE` sends it.
Result<> read_range(const Request& request, op::UploadWrite& piece) {
  piece.offset = 0;
  piece.declared.bytes = request.length;
  piece.declared.whole = true;
  if (!request.has("content-range")) return {};
  std::string_view range = request.field("content-range");
  if (lower(range).starts_with("bytes ")) take_until(range, ' ');
  const auto first = read_natural(take_until(range, '-'));
  const auto last = read_natural(take_until(range, '/'));
  if (!first || !last || *last < *first || (range != "*" && read_natural(range).value_or(0) <= *last))
    return fail(ErrorCode::invalid, "Content-Range must be as in: bytes 100-199/200");
  if (request.has("content-length") && *last - *first + 1 != request.length)
    return fail(ErrorCode::invalid,
                fmt::format("Content-Range names {} bytes, but the body has {}", *last - *first + 1, request.length));
  piece.offset = first;
  piece.declared.bytes = read_natural(range).value_or(*last + 1);
  piece.declared.whole = range != "*";
  piece.end = *last + 1;
  if (*last + 1 < piece.declared.bytes && (*last + 1) % format::large::chunk_bytes != 0)
    return fail(
        ErrorCode::invalid,
        fmt::format("no piece could follow one that ends after {} bytes: make each but the last a multiple of 1 MiB",
                    *last + 1));
  return {};
}

class UploadCodec final : public Codec {
 public:
  using Codec::Codec;

  Result<Body> decode_head(Operation& operation) override {
    // With a body, the JSON type describes that body: an empty object.
    if (auto* begin = std::get_if<op::UploadBegin>(&operation.action))
      if (!request_.has_body || !read_content_type(request_).starts_with("application/json"))
        begin->declared.type = read_content_type(request_);
    auto* piece = std::get_if<op::UploadWrite>(&operation.action);
    if (piece == nullptr) return Body::none;
    if (const auto read = read_range(request_, *piece); !read) return std::unexpected(read.error());
    piece->declared.type = read_content_type(request_);
    return Body::value;
  }

  Result<> decode_body(Operation& operation, Bytes body) override {
    std::get<op::UploadWrite>(operation.action).value = std::move(body);
    return {};
  }

  Response encode(const Call& call, Outcome&& outcome) override {
    const auto* progress = std::get_if<Progress>(&outcome);
    if (progress == nullptr) return Response(204);
    const std::uint64_t offset = progress->token.bytes;
    if (call.method->has(protocol::upload))
      return json_response(200, json_of<documents::UploadOffset>(offset))
          .with("Starling-Offset", std::to_string(offset));
    const std::string url =
        base_url(request_) + path_of(signed_with(call.secret, progress->token), is_v2() ? "/v2" : "/v1");
    return json_response(201, json_of<documents::UploadBegun>(url)).with("Location", url).with("Starling-Offset", "0");
  }
};

}  // namespace

std::unique_ptr<Codec> upload_codec(const Request& request, const Endpoint& endpoint) {
  return std::make_unique<UploadCodec>(request, endpoint);
}

}  // namespace starling::gateway::http
