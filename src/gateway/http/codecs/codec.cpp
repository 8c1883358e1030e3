#include "gateway/http/codecs/codec.hpp"

#include "gateway/handlers/answer.hpp"
#include "gateway/http/codecs/entries.hpp"
#include "gateway/http/json/errors.hpp"
#include "gateway/http/syntax/fields.hpp"

namespace starling::gateway::http {

Response Codec::encode_failure(const port::Failure& failure) { return error_response(failure.error, failure.acked); }

Response Codec::encode_conflict(const Call& call, const Conflict& conflict) const {
  if (conflict.key_reused) return error_response(422, conflict.error);
  if (is_v2() && conflict.current) return condition_response(conflict.error.message, call, *conflict.current);
  if (!conflict.offset) return error_response(412, conflict.error);
  return error_response(409, conflict.error).with("Starling-Offset", std::to_string(*conflict.offset));
}

std::size_t Codec::preview() const {
  const auto given = endpoint_.target.query.find("preview");
  return given == endpoint_.target.query.end() ? Bytes::npos : read_natural(given->second).value();
}

Json json_of_result(const Call& call, const Outcome& outcome) {
  Bytes packed;
  wire::BytesSink sink(packed);
  wire::Packer packer(sink);
  pack_result(packer, call, outcome);
  return json_of_msgpack(packed);
}

std::unique_ptr<Codec> make_codec(const Request& request, const Endpoint& endpoint) {
  switch (endpoint.route->format) {
    case Format::value: return value_codec(request, endpoint);
    case Format::listing: return listing_codec(request, endpoint);
    case Format::atomic: return atomic_codec(request, endpoint);
    case Format::upload: return upload_codec(request, endpoint);
    case Format::batch:
    case Format::batch_delete: return batch_codec(request, endpoint);
    case Format::pairs: return pairs_codec(request, endpoint);
    case Format::result:
    case Format::json: return json_codec(request, endpoint);
    case Format::metrics: return metrics_codec(request, endpoint);
    case Format::members: return members_codec(request, endpoint);
    case Format::feed: return feed_codec(request, endpoint);
    case Format::probe:
    case Format::page:
    case Format::openapi: break;
  }
  return document_codec(request, endpoint);
}

}  // namespace starling::gateway::http
