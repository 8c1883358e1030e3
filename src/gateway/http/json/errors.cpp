#include "gateway/http/json/errors.hpp"

#include "base/error_table.hpp"
#include "gateway/handlers/answer.hpp"

namespace starling::gateway::http {

Response json_response(std::uint16_t status, const Json& json) {
  return json_response(status, JsonText{to_text(json)});
}

Response json_response(std::uint16_t status, JsonText json) {
  json.text += '\n';
  return {status, "application/json", std::move(json.text)};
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
  Response response = json_response(status, json_of_error(error, acked));
  const std::uint32_t wait_ms = error.code == ErrorCode::in_doubt ? error.retry_after_ms : retry_after_ms(error);
  if (wait_ms == 0) return response;
  return std::move(response).with("Retry-After", std::to_string((wait_ms + 999) / 1000));
}

}  // namespace starling::gateway::http
