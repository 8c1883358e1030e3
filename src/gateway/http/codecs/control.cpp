#include <cstdint>
#include <memory>
#include <string>

#include <fmt/format.h>

#include "gateway/handlers/answer.hpp"
#include "gateway/handlers/decode.hpp"
#include "gateway/http/codecs/codec.hpp"
#include "gateway/http/codecs/openapi.hpp"
#include "gateway/http/codecs/page.hpp"
#include "gateway/http/json/errors.hpp"
#include "gateway/http/json/read_json.hpp"
#include "gateway/http/routing/parameters.hpp"

namespace starling::gateway::http {

namespace {

/// Packs the members of an object as the parameters of a method. They override those of the query.
Result<Bytes> pack_params(const Method& method, Json object, const Json& query) {
  if (!object.is_object()) return fail(ErrorCode::malformed, "the body must be one JSON object, or empty");
  for (const auto& [name, value] : query.items()) object.emplace(name, Json(value));
  Bytes params;
  wire::BytesSink sink(params);
  wire::Packer packer(sink);
  packer.pack_array(static_cast<std::uint32_t>(method.parameters.size() + 1));
  for (const Option* parameter : method.parameters) {
    const std::string name(parameter->name);
    if (!object.contains(name)) return fail(ErrorCode::malformed, fmt::format("the request must have \"{}\"", name));
    pack_json(packer, object[name]);
    object.erase(name);
  }
  for (const auto& [name, value] : object.items())
    if (method.find_option(name) == nullptr && !value.is_null() && value != false)
      return fail(ErrorCode::invalid,
                  fmt::format("{} has no option {}: see /openapi.json", method.name, gateway::quoted(name)));
  pack_json(packer, object);
  return params;
}

class JsonCodec final : public Codec {
 public:
  using Codec::Codec;

  Result<Body> decode_head(Operation&) override {
    if (endpoint_.route->format != Format::json) return Body::none;
    const auto query = pack_query(endpoint_);
    if (!query) return std::unexpected(query.error());
    query_ = json_of_msgpack(*query);
    return Body::document;
  }

  Result<> decode_body(Operation& operation, Bytes body) override {
    auto object = body.empty() ? Json::object() : JsonReader().read(body, "the body");
    if (!object) return std::unexpected(object.error());
    const auto params = pack_params(*endpoint_.method, *std::move(object), query_);
    if (!params) return std::unexpected(params.error());
    auto decoded = decode(*endpoint_.method, *params);
    if (!decoded) return std::unexpected(decoded.error());
    operation = *std::move(decoded);
    return {};
  }

  Response encode(const Call& call, Outcome&& outcome) override {
    const Json result = json_of_result(call, outcome);
    if (!is_v2() && result.contains("found") && result["found"] == false)
      return error_response({ErrorCode::not_found, "there is no such key"});
    return json_response(200, result);
  }

 private:
  Json query_;
};

/// The probes, the page and the OpenAPI description.
class DocumentCodec final : public Codec {
 public:
  using Codec::Codec;

  Response encode(const Call&, Outcome&& outcome) override {
    if (endpoint_.route->format == Format::page) return page_response();
    if (endpoint_.route->format == Format::openapi) return {200, "application/json", Bytes(openapi)};
    const auto* status = std::get_if<port::StatusReply>(&outcome);
    if (status == nullptr) return text(200, "ok");
    if (status->passes_probe() && endpoint_.method == &protocol::method("node.home"))
      return is_home(*status) ? text(200, "home") : text(503, "not the home");
    if (status->passes_probe()) return text(200, "ready");
    std::string why = status->unready.empty() ? "not ready" : "not ready: " + status->unready;
    for (const port::Problem& problem : status->problems) why += fmt::format("\n{}: {}", problem.what, problem.advice);
    return text(503, why);
  }

  Response encode_failure(const port::Failure& failure) override {
    return endpoint_.route->format == Format::probe ? text(503, failure.error.message) : Codec::encode_failure(failure);
  }

 private:
  bool is_home(const port::StatusReply& status) const {
    const auto given = endpoint_.target.query.find("bucket");
    const Bytes bucket = given == endpoint_.target.query.end() ? Bytes() : Bytes(given->second);
    for (const port::HomeStatus& home : status.homes)
      if (home.bucket.value_or(bucket) == bucket) return home.site == ring::own_site_name && !home.moving;
    return true;
  }

  static Response text(std::uint16_t status, const std::string& line) {
    return {status, "text/plain; charset=utf-8", line + "\n"};
  }
};

}  // namespace

std::unique_ptr<Codec> json_codec(const Request& request, const Endpoint& endpoint) {
  return std::make_unique<JsonCodec>(request, endpoint);
}

std::unique_ptr<Codec> document_codec(const Request& request, const Endpoint& endpoint) {
  return std::make_unique<DocumentCodec>(request, endpoint);
}

}  // namespace starling::gateway::http
