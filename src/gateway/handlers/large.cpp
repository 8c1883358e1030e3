#include <charconv>

#include "gateway/handlers/handler.hpp"

namespace starling::gateway {
namespace {

large::UploadToken upload_of(Arguments& arguments) {
  return arguments.value_or_fail(large::decode_upload_token(arguments.bytes(protocol::upload)));
}

Action decode_read(Arguments& arguments, Options&) {
  auto [value, signature] = arguments.value_or_fail(large::decode_handle(arguments.bytes(protocol::handle)));
  return op::Read{value, arguments.number(protocol::offset), arguments.number(protocol::length), false,
                  std::move(signature)};
}

Action decode_upload_begin(Arguments& arguments, Options&) { return op::UploadBegin{arguments.key()}; }

Action decode_upload_write(Arguments& arguments, Options&) {
  return op::UploadWrite{.token = upload_of(arguments),
                         .value = Bytes(arguments.bytes(protocol::value)),
                         .stored = arguments.number(protocol::stored),
                         .checksum = arguments.optional<std::uint32_t>(protocol::checksum)};
}

Action decode_upload_find(Arguments& arguments, Options&) { return op::UploadFind{upload_of(arguments)}; }

Action decode_upload_commit(Arguments& arguments, Options&) {
  return op::UploadCommit{.token = upload_of(arguments),
                          .put = read_put(arguments, {}),
                          .checksum = arguments.optional<std::uint32_t>(protocol::checksum)};
}

Action decode_upload_abort(Arguments& arguments, Options&) { return op::UploadAbort{upload_of(arguments)}; }

Action decode_uploads_list(Arguments& arguments, Options&) { return op::UploadsList{arguments.flag(protocol::recent)}; }

Action decode_uploads_abort(Arguments& arguments, Options&) {
  const BytesView id = arguments.bytes(protocol::upload_id);
  const auto parse = [](BytesView hex, std::uint64_t& number) {
    return std::from_chars(hex.begin(), hex.end(), number, 16).ptr == hex.end();
  };
  format::large::UploadId upload;
  if (id.size() != 32 || !parse(id.substr(0, 16), upload.begun.unix_ms) || !parse(id.substr(16), upload.chance))
    arguments.fail(ErrorCode::invalid, "the id of an upload has 32 hex digits: see 'kvcli uploads list'");
  return op::UploadsAbort{upload};
}

}  // namespace

std::span<const Handler> large_handlers() {
  static constexpr Handler handlers[]{
      {protocol::method("kv.read"), decode_read},
      {protocol::method("kv.upload_begin"), decode_upload_begin},
      {protocol::method("kv.upload_write"), decode_upload_write},
      {protocol::method("kv.upload_find"), decode_upload_find},
      {protocol::method("kv.upload_commit"), decode_upload_commit},
      {protocol::method("kv.upload_abort"), decode_upload_abort},
      {protocol::method("uploads.list"), decode_uploads_list},
      {protocol::method("uploads.abort"), decode_uploads_abort},
      {protocol::method("uploads.sweep"), decode_as<op::Sweep>},
  };
  return handlers;
}

}  // namespace starling::gateway
