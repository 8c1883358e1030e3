#include "gateway/http/json/errors.hpp"

#include "base/error_table.hpp"
#include "gateway/answer.hpp"

namespace starling::gateway::http {

Response json_response(std::uint16_t status, const Json& json) {
  return {status, "application/json", to_text(json) + "\n"};
}

Json json_of_error(const Error& error, std::span<const NodeId> acked) {
  Bytes packed;
  wire::BytesSink sink(packed);
  wire::Packer packer(sink);
  pack_error(packer, ErrorShape::map, error, acked);
  return json_of_msgpack(packed);
}

Response error_response(const Error& error, std::span<const NodeId> acked) {
  return error_response(meaning_of(error.code).http_status, error, acked);
}

Response error_response(std::uint16_t status, const Error& error, std::span<const NodeId> acked) {
  return json_response(status, json_of_error(error, acked));
}

}  // namespace starling::gateway::http
