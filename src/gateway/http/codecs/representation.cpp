#include "gateway/http/codecs/representation.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "base/base64.hpp"
#include "base/hash.hpp"
#include "base/ids.hpp"
#include "base/utf8.hpp"
#include "gateway/http/json/errors.hpp"
#include "gateway/http/json/results.hpp"
#include "gateway/http/syntax/fields.hpp"
#include "gateway/results/ttl.hpp"

namespace starling::gateway::http {

namespace {

std::string type_of(const format::large::Content& content) {
  const auto is_control = [](unsigned char letter) { return letter < ' ' || letter == 0x7f; };
  if (!content.type.empty() && std::ranges::none_of(content.type, is_control)) return content.type;
  const auto* plain = std::get_if<Bytes>(&content.value);
  return plain != nullptr && is_utf8(*plain) ? "text/plain; charset=utf-8" : "application/octet-stream";
}

struct Range {
  std::uint64_t begin{};
  std::uint64_t end{};
};

/// Parses "bytes=0-499", "bytes=500-" or "bytes=-500". Returns nothing for any other Range, which selects the whole
/// value, and an empty range if it cannot be satisfied.
std::optional<Range> requested_range(const Request& request, std::string_view etag, std::uint64_t size) {
  if (request.has("if-range") && request.field("if-range") != etag) return std::nullopt;
  std::string_view last = request.field("range");
  if (lower(take_until(last, '=')) != "bytes" || !last.contains('-')) return std::nullopt;
  const std::string_view first = take_until(last, '-');
  const auto from = read_natural(first);
  const auto to = read_natural(last);
  if ((!first.empty() && !from) || (!last.empty() && !to) || (!from && !to)) return std::nullopt;
  if (!from) return Range{size - std::min(*to, size), size};
  if (to && *to < *from) return std::nullopt;
  return Range{std::min(*from, size), to && *to < size ? *to + 1 : size};
}

Piece piece_of(format::large::Content& content, Range range) {
  if (const format::large::Manifest* manifest = content.manifest())
    return op::Read{*manifest, range.begin, range.end - range.begin, true};
  return std::move(std::get<Bytes>(content.value).erase(range.end).erase(0, range.begin));
}

Response one_value(const Request& request, format::large::Content content, std::string_view etag) {
  const std::uint64_t size = content.size();
  const auto range = requested_range(request, etag, size);
  if (range && range->begin >= range->end)
    return error_response(416, {ErrorCode::invalid, fmt::format("the value has only {} bytes", size)})
        .with("Content-Range", fmt::format("bytes */{}", size));
  const std::string type = type_of(content);
  Response response(range ? 206 : 200, type, piece_of(content, range.value_or(Range{0, size})));
  if (range)
    response.fields.push_back({"Content-Range", fmt::format("bytes {}-{}/{}", range->begin, range->end - 1, size)});
  return std::move(response).with("Accept-Ranges", "bytes");
}

/// Encodes siblings as multipart/mixed (RFC 2046). Large values are not searched for the boundary: it has 128 bits.
Response multipart(std::vector<Bytes> values, std::string boundary) {
  do {
    boundary = fmt::format("value-{}{}", to_hex(hash64(boundary)), to_hex(hash64("more " + boundary)));
  } while (std::ranges::any_of(values, [&](const Bytes& value) { return value.contains(boundary); }));
  Response response(300, "multipart/mixed; boundary=" + boundary, "--" + boundary);
  for (Bytes& stored : values) {
    format::large::Content content = format::large::unwrap(std::move(stored));
    response.body.emplace_back(fmt::format("\r\nContent-Type: {}\r\n\r\n", type_of(content)));
    response.body.push_back(piece_of(content, {0, content.size()}));
    response.body.emplace_back("\r\n--" + boundary);
  }
  response.body.emplace_back(Bytes("--\r\n"));
  return response;
}

std::optional<Response> check_precondition(const Request& request, std::string_view etag) {
  const Precondition precondition = read_precondition(request);
  if (!precondition.match_holds(etag)) return error_response(412, {ErrorCode::invalid, value_has_changed});
  if (!precondition.none_match_holds(etag)) return Response(304);
  return std::nullopt;
}

/// Many libraries list JSON beside */* by default. Only a client that prefers it gets one value wrapped.
bool prefers_json(const Accepted& accepted) {
  const double json_weight = weight_of(accepted, "application/json");
  return json_weight > 0 && std::ranges::all_of(accepted, [&](const auto& range) {
           return range.first == "application/json" || range.first == "multipart/mixed" || range.second < json_weight;
         });
}

Response negotiate(const Request& request, port::GetReply& reply, const std::string& etag, bool raw,
                   const large::Signer& signer) {
  const std::size_t count = reply.values.size();
  if (count == 0) return error_response({ErrorCode::not_found, "there is no such key"});
  if (count > 1 && raw)
    return error_response(
        {ErrorCode::too_many_siblings, fmt::format("the key has {} values: read it without raw to see them", count)});
  if (auto response = check_precondition(request, etag)) return *std::move(response);

  const Accepted accepted = read_accept(request);
  if (count == 1 && (raw || !prefers_json(accepted)))
    return one_value(request, format::large::unwrap(std::move(reply.values.front())), etag);
  if (count > 1 && weight_of(accepted, "multipart/mixed") > weight_of(accepted, "application/json"))
    return multipart(std::move(reply.values), etag);
  return json_response(count > 1 ? 300 : 200, json_as(results::Read(), ReadView(reply, signer)));
}

std::string version_tag(std::uint64_t version) { return fmt::format("\"{}\"", version); }

Response negotiate(const Request& request, port::AtomicReply& reply) {
  if (!reply.found()) return error_response({ErrorCode::not_found, "there is no such atomic key"});
  const std::string etag = version_tag(reply.version);
  if (auto response = check_precondition(request, etag)) return *std::move(response);
  if (!prefers_json(read_accept(request))) {
    if (reply.type == ValueType::string) return one_value(request, {std::move(reply.value), {}}, etag);
    const std::string fault =
        fmt::format("the key holds a Redis {}, not a string: send Accept: application/json", name_of(reply.type));
    return json_response(406, json_of_error({ErrorCode::invalid, fault}, {}));
  }
  return json_response(200, json_as(results::AtomicState(), AtomicView(reply)));
}

void add_ttl_header(Response& response, std::uint64_t ttl_ms) {
  if (ttl_ms != 0) response.fields.push_back({"Starling-TTL-Ms", std::to_string(ttl_ms)});
}

/// Lets caches keep a value only if they revalidate it, and browsers show it but never run it.
Response with_value_headers(Response response, const std::string& etag) {
  return with_etag(std::move(response), etag)
      .with("Content-Security-Policy", "default-src 'none'; sandbox")
      .with("Cache-Control", "no-cache");
}

}  // namespace

Response represent(const Request& request, port::GetReply reply, bool raw, const large::Signer& signer) {
  const std::string etag = entity_tag(reply);
  Response response = negotiate(request, reply, etag, raw, signer).with("Vary", "Accept");
  if (!reply.context.empty()) response.fields.push_back({"Starling-Context", to_base64(reply.context)});
  add_ttl_header(response, ttl_of_key(reply.ttls_ms));
  return with_value_headers(std::move(response), etag);
}

Response represent(const Request& request, const format::large::Manifest& value) {
  const std::string etag = etag_of({encode(value)});
  return with_value_headers(check_precondition(request, etag).value_or(one_value(request, {value, {}}, etag)), etag);
}

Response represent(const Request& request, port::AtomicReply reply) {
  return with_value_headers(with_version(negotiate(request, reply).with("Vary", "Accept"), reply), {});
}

std::string entity_tag(const port::GetReply& reply) {
  return reply.version > 0U ? version_tag(*reply.version) : etag_of(reply.values);
}

std::string entity_tag(const port::AtomicReply& reply) { return reply.found() ? version_tag(reply.version) : ""; }

Response with_etag(Response response, std::string etag) {
  if (!etag.empty()) response.fields.push_back({"ETag", std::move(etag)});
  return response;
}

Response with_version(Response response, const port::AtomicReply& reply) {
  if (reply.found()) response.fields.push_back({"ETag", version_tag(reply.version)});
  add_ttl_header(response, reply.ttl_ms);
  return response;
}

}  // namespace starling::gateway::http
