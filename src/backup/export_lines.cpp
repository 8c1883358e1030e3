#include "backup/export_lines.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>

#include <nlohmann/json.hpp>

#include "base/base64.hpp"
#include "base/utf8.hpp"
#include "redis/encoding/value_json.hpp"
#include "ring/bucket_defaults.hpp"

namespace starling::backup {
namespace {

using Json = nlohmann::ordered_json;

template <class T>
using Read = std::expected<T, std::string>;

constexpr int version = 1;
constexpr int items_version = 3;  ///< 2 is an encrypted export
constexpr std::string_view header_field = "starling_export";
constexpr std::string_view checkpoint_field = "reached";
constexpr std::string_view trailer_field = "end";
constexpr std::string_view piece_field = "piece";

// --- Writing ---

/// Returns whether editors display and preserve these bytes. Others are written as base64.
bool may_be_text(std::string_view bytes) {
  return is_utf8(bytes) && std::ranges::none_of(bytes, [](unsigned char byte) {
           return (byte < 0x20 && byte != '\t' && byte != '\n' && byte != '\r') || byte == 0x7F;
         });
}

void append_bytes(std::string& line, std::string_view bytes) {
  if (may_be_text(bytes)) {
    line += Json(bytes).dump();
    return;
  }
  line += R"({"base64":")";
  line += to_base64(bytes);
  line += R"("})";
}

void append_array(std::string& line, const std::vector<std::string>& items) {
  line += '[';
  for (const std::string& item : items) {
    if (&item != &items.front()) line += ',';
    append_bytes(line, item);
  }
  line += ']';
}

// --- Reading ---

std::unexpected<std::string> wrong(std::string why) { return std::unexpected(std::move(why)); }

Read<std::string> bytes_of(const Json& json, std::string_view name) {
  if (json.is_string()) return json.get<std::string>();
  if (json.is_object() && json.size() == 1 && json.contains("base64") && json["base64"].is_string()) {
    if (auto bytes = from_base64(json["base64"].get_ref<const std::string&>())) return *std::move(bytes);
    return wrong(fmt::format("has a {} that is not base64", name));
  }
  return wrong(fmt::format(R"(has a {} that is neither a text nor {{"base64":"..."}})", name));
}

Read<std::vector<std::string>> array_of(const Json& json, std::string_view name) {
  if (!json.is_array()) return wrong(fmt::format("has {} that are not an array", name));
  std::vector<std::string> items;
  for (const Json& each : json) {
    Read<std::string> item = bytes_of(each, "value");
    if (!item) return std::unexpected(std::move(item).error());
    items.push_back(*std::move(item));
  }
  return items;
}

/// Refuses unknown fields, which might change the meaning of the line.
Read<void> only(const Json& json, std::initializer_list<std::string_view> names) {
  for (const auto& field : json.items())
    if (!std::ranges::contains(names, field.key()))
      return wrong(fmt::format("has a field '{}', which no record has", field.key()));
  return {};
}

std::uint64_t number_of(const Json& json, std::string_view name) {
  const auto found = json.find(name);
  return found != json.end() && found->is_number_unsigned() ? found->get<std::uint64_t>() : 0;
}

Read<ExportLine> read_header(const Json& json) {
  ExportHeader header;
  header.items = number_of(json, header_field) == items_version;
  if (number_of(json, header_field) != version && !header.items)
    return wrong(fmt::format("begins an export of version {}, and this kvcli reads {} and {}: use a newer one",
                             json[header_field].dump(), version, items_version));
  if (const auto cluster = json.find("cluster"); cluster != json.end() && cluster->is_string())
    header.cluster = cluster->get<std::string>();
  header.version_lead = std::chrono::milliseconds(number_of(json, "version_lead_ms"));
  if (!json.contains("buckets")) return header;
  auto buckets = array_of(json["buckets"], "buckets");
  if (!buckets) return std::unexpected(std::move(buckets).error());
  header.buckets = *std::move(buckets);
  return header;
}

Read<ExportLine> read_checkpoint(const Json& json) {
  if (!json.is_object() || !json.contains("cursor")) return wrong("is a checkpoint without a cursor");
  auto cursor = bytes_of(json["cursor"], "cursor");
  if (!cursor) return std::unexpected(std::move(cursor).error());
  return ExportCheckpoint{number_of(json, "keys"), number_of(json, "bucket"), *std::move(cursor)};
}

Read<ExportLine> read_piece(const Json& json) {
  if (json.is_null()) return ExportedPiece{};
  auto bytes = bytes_of(json, "piece");
  if (!bytes) return std::unexpected(std::move(bytes).error());
  return ExportedPiece{*std::move(bytes)};
}

Read<std::vector<std::uint64_t>> sizes_of(const Json& json) {
  std::vector<std::uint64_t> sizes;
  for (const Json& size : json) {
    if (!json.is_array() || !size.is_number_unsigned() || size == 0) return wrong("has invalid sizes");
    sizes.push_back(size.get<std::uint64_t>());
  }
  return sizes;
}

/// Returns the numbers in a field with one time per value, in which null stands for 0. `unit` is for the error.
Read<std::vector<std::uint64_t>> times_of(const Json& json, const char* name, std::size_t count,
                                          std::string_view unit) {
  std::vector<std::uint64_t> times;
  if (!json.contains(name)) return times;
  if (!json[name].is_array() || json[name].size() != count)
    return wrong(fmt::format("needs one deadline per value, in an array '{}'", name));
  for (const Json& time : json[name]) {
    if (!time.is_null() && !time.is_number_unsigned())
      return wrong(fmt::format("has a deadline that is neither null nor {}", unit));
    times.push_back(time.is_null() ? 0 : time.get<std::uint64_t>());
  }
  return times;
}

/// Adds deadlines and the version to a key that has its values.
Read<ExportLine> with_deadlines_and_version(ExportedKey key, Json& json) {
  const std::size_t count = key.values.size() + key.large.size();
  // The result of a read has both, and `ttls_ms` is the exact one.
  if (json.contains("ttl_ms") && !json.contains("ttls_ms"))
    json.emplace("ttls_ms", Json::array_t(count, json["ttl_ms"]));
  auto deadlines = times_of(json, "expires_ms", count, "milliseconds since 1970");
  auto ttls = times_of(json, "ttls_ms", count, "a whole number of milliseconds");
  if (!deadlines || !ttls) return std::unexpected(deadlines ? ttls.error() : deadlines.error());
  if (!deadlines->empty() && !ttls->empty()) return wrong("has both a time to live and 'expires_ms'");
  if (std::ranges::any_of(*ttls, [](std::uint64_t ttl) { return ttl > ring::ttl_ms_max; }))
    return wrong(fmt::format("has a time to live above {} ms", ring::ttl_ms_max));
  key.expires_ms = *std::move(deadlines);
  key.ttls_ms = *std::move(ttls);
  key.atomic_version = number_of(json, "atomic_version");
  if (json.contains("atomic_version") &&
      (key.atomic_version == 0 || key.values.size() != 1 || !key.large.empty() || !key.content_types.empty()))
    return wrong("is an atomic key, which needs a positive version, one small value and no content type");
  return key;
}

/// Returns the stored form of a key's one collection, and sets its type.
Read<std::vector<std::string>> collection_of(const Json& json, ValueType& type) {
  const Json &name = json["redis_type"], &values = json["values"];
  type = value_type_named(name.is_string() ? name.get<std::string>() : "").value_or(ValueType::string);
  if (type == ValueType::string) return wrong("has a 'redis_type' other than hash, set, zset or list");
  if (!json.contains("atomic_version") || !values.is_array() || values.size() != 1)
    return wrong("is a Redis collection, which needs an 'atomic_version' and one value");
  auto stored = redis::collection_of_json(type, values.front());
  if (!stored) return wrong(fmt::format("has an invalid {}: {}", name_of(type), stored.error().message));
  return std::vector{*std::move(stored)};
}

Read<ExportLine> read_key(Json json) {
  if (json.contains("items") && !json.contains("key"))
    return wrong("has its records in 'items': take them out with jq -c '.items[]'");
  if (!json.contains("key")) return wrong("has no 'key'");
  if (Read<void> known = only(json, {"bucket", "collection", "key", "value", "values", "large", "content_types",
                                     "expires_ms", "ttl_ms", "ttls_ms", "context", "atomic_version", "redis_type"});
      !known)
    return std::unexpected(known.error());
  // A table that is saved as JSON has null for an empty cell.
  for (auto field = json.begin(); field != json.end();)
    field = field->is_null() && field.key() != "key" ? json.erase(field) : std::next(field);
  if (json.contains("value") && json.contains("values")) return wrong("has both 'value' and 'values'");
  if (json.contains("value")) json.emplace("values", Json::array({std::move(json["value"])}));
  if (!json.contains("values")) return wrong("has no 'value' or 'values'");
  ExportedKey exported;
  exported.has_context = json.contains("context");
  if (json.contains("bucket")) {
    auto bucket = bytes_of(json["bucket"], "bucket");
    if (!bucket) return std::unexpected(std::move(bucket).error());
    exported.bucket = *std::move(bucket);
  }
  if (json.contains("collection")) {
    auto collection = bytes_of(json["collection"], "collection");
    if (!collection) return std::unexpected(std::move(collection).error());
    if (collection->empty()) return wrong("has an empty 'collection': omit it for a plain key");
    if (json.contains("large") || json.contains("redis_type"))
      return wrong("is an item, which can be neither large nor a Redis collection");
    exported.collection = *std::move(collection);
  }
  auto key = bytes_of(json["key"], "key");
  if (!key) return std::unexpected(std::move(key).error());
  auto values = json.contains("redis_type") ? collection_of(json, exported.type) : array_of(json["values"], "values");
  if (!values) return std::unexpected(std::move(values).error());
  if (json.contains("large")) {
    auto sizes = sizes_of(json["large"]);
    if (!sizes) return std::unexpected(std::move(sizes).error());
    exported.large = *std::move(sizes);
  }
  if (values->empty() && exported.large.empty()) return wrong("has no value");
  if (json.contains("content_types")) {
    auto types = array_of(json["content_types"], "content types");
    if (!types) return std::unexpected(std::move(types).error());
    if (types->size() != values->size() + exported.large.size()) return wrong("needs one content type per value");
    exported.content_types = *std::move(types);
  }
  exported.key = *std::move(key);
  exported.values = *std::move(values);
  return with_deadlines_and_version(std::move(exported), json);
}

std::string describe(const Json::parse_error& error, std::string_view text) {
  if (std::string_view(error.what()).find("UTF-8") != std::string_view::npos)
    return fmt::format("is not UTF-8 from byte {} on: save the file as UTF-8", error.byte);
  if (text.find('\r') != text.npos) return "has no line ends but CR: save the file with LF";
  if (error.byte > text.size()) return "is cut off: it ends before its closing bracket";
  return fmt::format("is invalid JSON at byte {}", error.byte);
}

}  // namespace

std::string line_of(const ExportHeader& header) {
  std::string line =
      fmt::format(R"({{"{}":{},"cluster":"{}")", header_field, header.items ? items_version : version, header.cluster);
  if (header.version_lead.count() > 0) line += fmt::format(R"(,"version_lead_ms":{})", header.version_lead.count());
  if (header.buckets) {
    line += R"(,"buckets":)";
    append_array(line, *header.buckets);
  }
  return line += "}\n";
}

std::string line_of(const ExportedKey& key) {
  std::string line = "{";
  if (!key.bucket.empty()) {
    line += R"("bucket":)";
    append_bytes(line, key.bucket);
    line += ',';
  }
  if (!key.collection.empty()) {
    line += R"("collection":)";
    append_bytes(line, key.collection);
    line += ',';
  }
  line += R"("key":)";
  append_bytes(line, key.key);
  line += R"(,"values":)";
  if (key.type == ValueType::string)
    append_array(line, key.values);
  else
    line += fmt::format(R"([{}],"redis_type":"{}")", redis::json_of_value(key.type, key.values.front()).dump(),
                        name_of(key.type));
  if (!key.large.empty()) line += R"(,"large":)" + Json(key.large).dump();
  if (std::ranges::any_of(key.content_types, [](const std::string& type) { return !type.empty(); })) {
    line += R"(,"content_types":)";
    append_array(line, key.content_types);
  }
  if (std::ranges::any_of(key.expires_ms, [](std::uint64_t deadline) { return deadline != 0; })) {
    Json deadlines = Json::array();
    for (const std::uint64_t deadline : key.expires_ms) deadlines.push_back(deadline == 0 ? Json() : Json(deadline));
    line += R"(,"expires_ms":)" + deadlines.dump();
  }
  if (key.atomic_version != 0) line += fmt::format(R"(,"atomic_version":{})", key.atomic_version);
  return line += "}\n";
}

std::string line_of(const ExportedPiece& piece) {
  std::string line = fmt::format(R"({{"{}":)", piece_field);
  if (piece.bytes)
    append_bytes(line, *piece.bytes);
  else
    line += "null";
  return line += "}\n";
}

std::string line_of(const ExportCheckpoint& checkpoint) {
  std::string line =
      fmt::format(R"({{"{}":{{"keys":{},"bucket":{},"cursor":)", checkpoint_field, checkpoint.keys, checkpoint.bucket);
  append_bytes(line, checkpoint.cursor);
  return line += "}}\n";
}

std::string line_of(const ExportTrailer& trailer) {
  return fmt::format(R"({{"{}":{{"keys":{}}}}})", trailer_field, trailer.keys) + '\n';
}

std::expected<ExportLine, std::string> read_export_line(std::string_view text) {
  if (!text.substr(std::min(text.find_first_not_of(" \t"), text.size())).starts_with('{'))
    return wrong("is no line of an export, which begins with '{'");
  Json json;
  try {
    json = Json::parse(text);
  } catch (const Json::parse_error& error) {
    return wrong(describe(error, text));
  } catch (const Json::out_of_range&) {
    return wrong("has a number that is too large");
  }
  if (json.contains("key")) return read_key(std::move(json));
  if (json.contains(header_field)) return read_header(json);
  const auto has_only = [&](std::string_view field) { return json.size() == 1 && json.contains(field); };
  if (has_only(checkpoint_field)) return read_checkpoint(json[checkpoint_field]);
  if (has_only(piece_field)) return read_piece(json[piece_field]);
  if (has_only(trailer_field) && json[trailer_field].contains("keys"))
    return ExportTrailer{number_of(json[trailer_field], "keys")};
  return read_key(std::move(json));
}

namespace {

bool begins_with(std::string_view text, std::string_view name) {
  text.remove_prefix(std::min<std::size_t>(2, text.size()));
  return text.starts_with(name) && text.substr(name.size()).starts_with('"');
}

}  // namespace

bool is_marker(std::string_view text) {
  return begins_with(text, header_field) || begins_with(text, checkpoint_field) || begins_with(text, trailer_field);
}

bool is_piece(std::string_view text) { return begins_with(text, piece_field); }

}  // namespace starling::backup
