#include "gateway/http/json/json.hpp"

#include <string>

#include "base/base64.hpp"
#include "base/ensure.hpp"
#include "base/utf8.hpp"
#include "format/msgpack_reader.hpp"

namespace starling::gateway::http {

namespace {

Json read(wire::Reader& reader) {
  switch (reader.peek()) {
    case wire::Kind::nil: reader.nil(); return nullptr;
    case wire::Kind::boolean: return reader.boolean();
    case wire::Kind::natural: return reader.natural();
    case wire::Kind::negative: return static_cast<std::int64_t>(wire::read_head(reader.skip()).number);
    case wire::Kind::bytes: return json_of_bytes(reader.bytes());
    case wire::Kind::array: {
      Json array = Json::array();
      for (std::size_t left = reader.array(); left > 0; --left) array.push_back(read(reader));
      return array;
    }
    case wire::Kind::map: {
      Json map = Json::object();
      for (std::size_t left = reader.map(); left > 0; --left) {
        std::string name(reader.bytes());
        map[std::move(name)] = read(reader);
      }
      return map;
    }
    case wire::Kind::cut:
    case wire::Kind::forbidden:
    case wire::Kind::real: break;
  }
  ensure(false, "a node packs no such value");
  return {};
}

}  // namespace

std::optional<Bytes> bytes_of_json(const Json& json) {
  if (json.is_string()) return json.get<std::string>();
  if (!json.is_object() || json.size() != 1 || !json.contains("base64") || !json.front().is_string())
    return std::nullopt;
  return from_base64(json.front().get_ref<const std::string&>());
}

Json json_of_bytes(BytesView bytes) {
  if (is_utf8(bytes)) return std::string(bytes);
  return {{"base64", to_base64(bytes)}};
}

Json json_of_msgpack(BytesView packed) {
  wire::Reader reader(packed);
  return read(reader);
}

void pack_json(wire::Packer& packer, const Json& json) {
  if (json.is_object()) {
    if (const auto bytes = bytes_of_json(json)) return wire::pack_bin(packer, *bytes);
    packer.pack_map(static_cast<std::uint32_t>(json.size()));
    for (const auto& [name, value] : json.items()) {
      wire::pack_str(packer, name);
      pack_json(packer, value);
    }
  } else if (json.is_array()) {
    packer.pack_array(static_cast<std::uint32_t>(json.size()));
    for (const Json& item : json) pack_json(packer, item);
  } else if (json.is_string()) {
    wire::pack_str(packer, json.get_ref<const std::string&>());
  } else if (json.is_boolean()) {
    packer.pack(json.get<bool>());
  } else if (json.is_number_unsigned()) {
    packer.pack_uint64(json.get<std::uint64_t>());
  } else if (json.is_number_integer()) {
    packer.pack_int64(json.get<std::int64_t>());
  } else if (json.is_number_float()) {
    packer.pack_double(json.get<double>());
  } else {
    packer.pack_nil();
  }
}

std::string to_text(const Json& json) { return json.dump(-1, ' ', false, Json::error_handler_t::replace); }

}  // namespace starling::gateway::http
