#pragma once

#include <optional>
#include <string>

#include <nlohmann/json.hpp>

#include "base/bytes.hpp"
#include "format/msgpack_packer.hpp"

/// The values of docs/reference/protocol.md as JSON. Bytes are a string where they are text, else {"base64": "..."},
/// both ways.
namespace starling::gateway::http {

using Json = nlohmann::ordered_json;

/// Serialised JSON. Answers about keys are written straight into it, which costs much less than a tree.
struct JsonText {
  /// Begins an item of an array, or a member of an object.
  void separate() {
    if (text.back() != '[' && text.back() != '{') text += ',';
  }

  Bytes text;
};

Json json_of_bytes(BytesView bytes);
/// Returns nothing for JSON of any other form.
std::optional<Bytes> bytes_of_json(const Json& json);
/// Converts one whole MessagePack value that this node has packed.
Json json_of_msgpack(BytesView packed);

void pack_json(wire::Packer& packer, const Json& json);

/// Serialises JSON. Replaces invalid UTF-8, which only a message that quotes a client can have.
std::string to_text(const Json& json);

}  // namespace starling::gateway::http
