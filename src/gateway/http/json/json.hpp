#pragma once

#include <optional>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/bytes.hpp"
#include "format/msgpack_packer.hpp"
#include "gateway/operation/signature.hpp"
#include "port/client.hpp"

/// The values of docs/reference/protocol.md as JSON. Bytes are a string where they are text, else {"base64": "..."},
/// both ways.
namespace starling::gateway::http {

using Json = nlohmann::ordered_json;

Json json_of_bytes(BytesView bytes);
/// Returns nothing for JSON of any other form.
std::optional<Bytes> bytes_of_json(const Json& json);
/// Returns the bytes of a stored value, or the size and path of a large one.
Json json_of_stored(BytesView stored, const large::Signer& signer);
/// Converts one whole MessagePack value that this node has packed.
Json json_of_msgpack(BytesView packed);

void pack_json(wire::Packer& packer, const Json& json);

/// Adds the members that describe the result of a read, or of a write.
void add_read(Json& object, const std::vector<Bytes>& stored, BytesView context,
              const std::vector<std::uint64_t>& ttls_ms, const large::Signer& signer);
void add_written(Json& object, const port::PutReply& reply);

/// Serialises JSON. Replaces invalid UTF-8, which only a message that quotes a client can have.
std::string to_text(const Json& json);

}  // namespace starling::gateway::http
