#include "gateway/http/routing/parameters.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <string>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/base64.hpp"
#include "gateway/decode.hpp"
#include "gateway/http/routing/handles.hpp"
#include "gateway/http/syntax/fields.hpp"
#include "wire/msgpack_packer.hpp"

namespace starling::gateway::http {

namespace {

// Each of these packs the text of a parameter as its option, and returns whether the text was valid.

bool pack_text(wire::Packer& packer, std::string_view text) {
  wire::pack_str(packer, text);
  return true;
}

bool pack_natural(wire::Packer& packer, std::string_view text) {
  const auto number = read_natural(text);
  if (number) packer.pack_uint64(*number);
  return number.has_value();
}

bool pack_level(wire::Packer& packer, std::string_view text) {
  return pack_natural(packer, text) || pack_text(packer, text);
}

bool pack_flag(wire::Packer& packer, std::string_view text) {
  const auto flag = read_flag(text);
  if (flag) packer.pack(*flag);
  return flag.has_value();
}

bool pack_base64(wire::Packer& packer, std::string_view text) {
  const auto bytes = from_base64(text);
  if (bytes) wire::pack_bin(packer, *bytes);
  return bytes.has_value();
}

bool pack_integer(wire::Packer& packer, std::string_view text) {
  std::int64_t number{};
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  packer.pack_int64(number);
  return error == std::errc() && end == text.end();
}

bool pack_checksum(wire::Packer& packer, std::string_view text) {
  std::uint32_t number{};
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number, 16);
  packer.pack_uint32(number);
  return error == std::errc() && end == text.end();
}

template <std::uint64_t ms_max>
bool pack_duration(wire::Packer& packer, std::string_view text) {
  constexpr std::pair<std::string_view, std::uint64_t> units[]{
      {"ms", 1}, {"s", 1s / 1ms}, {"m", 1min / 1ms}, {"h", 1h / 1ms}, {"d", 24h / 1ms}};
  for (const auto& [unit, ms] : units) {
    if (!text.ends_with(unit)) continue;
    const auto number = read_natural(text.substr(0, text.size() - unit.size()));
    if (!number || *number > ms_max / ms) return false;
    packer.pack_uint64(*number * ms);
    return true;
  }
  return false;
}

bool pack_ttl(wire::Packer& packer, std::string_view text) {
  return pack_duration<ring::ttl_ms_max>(packer, text == "0" || text == "never" ? "0s" : text);
}

/// How an option is written in a query.
struct Spelling {
  std::string_view name;
  bool (*pack)(wire::Packer&, std::string_view) = pack_text;
  std::string_view must_be{};
  std::string_view option = name;
};

constexpr std::array spellings{
    Spelling{"key"},
    Spelling{"value"},
    Spelling{"bucket"},
    Spelling{"prefix"},
    Spelling{"request_id"},
    Spelling{"retry_age", pack_duration<ring::ttl_ms_max>, "a whole number and a unit, as in 1500ms or 30s",
             "retry_age_ms"},
    Spelling{"r", pack_level},
    Spelling{"w", pack_level},
    Spelling{"timeout", pack_duration<timeout_ms_max>, "a time of at most 60 s, as in 500ms or 2s", "timeout_ms"},
    Spelling{"after", pack_base64, "the 'after' of the previous page", "cursor"},
    Spelling{"limit", pack_natural, "a number"},
    Spelling{"keys", pack_flag, "true or false", "keys_only"},
    Spelling{"sloppy", pack_flag, "true or false"},
    Spelling{"trace", pack_flag, "true or false"},
    Spelling{"ttl", pack_ttl, "'never' or a time of at most 100 years, as in 500ms, 30s, 10m, 12h or 7d", "ttl_ms"},
    Spelling{"checksum", pack_checksum, "a CRC-32 in 8 hex digits"},
    Spelling{"keep_ttl", pack_flag, "true or false"},
    Spelling{"replace", pack_flag, "true or false"},
    Spelling{"add", pack_integer, "an integer of at most 64 bits", "integer"},
    Spelling{"version", pack_natural, "a number, or 0 for an absent key"},
    Spelling{"queue", pack_duration<wire::atomic_queue_ms_max>, "a time of at most 60 s, as in 10s", "queue_ms"},
    Spelling{"if_value"},
    Spelling{"other_kind", pack_flag, "true or false"},
    Spelling{"raw", pack_flag, "true or false"},
};

bool in_query(const Spelling& spelling, const Method& method, const Route& route) {
  if (route.format == Format::pairs || route.format == Format::json) return false;
  if (spelling.name == "raw") return method.name == "kv.get";
  if (spelling.name == "checksum") return method.name == "kv.upload_commit";
  if (spelling.name == "trace") return method.name == "kv.mget";
  if (spelling.name == "key" || spelling.name == "value")
    return !route.path.ends_with('}') && method.parameters.contains(spelling.name);
  return method.options.contains(spelling.option) || method.parameters.contains(spelling.option);
}

Result<> pack_spelled(wire::Packer& packer, const Spelling& spelling, BytesView text) {
  if (spelling.pack(packer, text)) return {};
  return fail(ErrorCode::invalid,
              fmt::format("{} must be {}, not {}", spelling.name, spelling.must_be, gateway::quoted(text)));
}

Result<> pack_positional(wire::Packer& packer, const std::string& name, const Endpoint& endpoint) {
  const auto& [method, route, target] = endpoint;
  const bool in_path = route->path.ends_with('}');
  if (in_path && name == method->parameters.front()) {
    const auto rest = decode_percent(std::string_view(target.path).substr(route->path.find('{')));
    if (!rest) return std::unexpected(rest.error());
    wire::pack_bin(packer, name == "key" ? *rest : handle_in_path(*rest));
  } else if (in_path && name == "value") {
    wire::pack_bin(packer, {});
  } else if (const auto spelling = std::ranges::find(spellings, name, &Spelling::option); spelling != spellings.end()) {
    const auto given = target.query.find(std::string(spelling->name));
    if (given != target.query.end()) return pack_spelled(packer, *spelling, given->second);
    return fail(ErrorCode::invalid,
                fmt::format("the address has no {0}: write {1}?{0}=...", spelling->name, target.path));
  } else if (name == "offset" || name == "length") {
    packer.pack_uint64(0);
  } else {
    packer.pack_array(0);
  }
  return {};
}

Result<> pack_option(wire::Packer& packer, const std::string& name, BytesView text, const Endpoint& endpoint) {
  const auto spelling = std::ranges::find(spellings, name, &Spelling::name);
  if (spelling == spellings.end() || !in_query(*spelling, *endpoint.method, *endpoint.route)) {
    const auto known = query_parameters(*endpoint.method, *endpoint.route);
    std::string advice =
        known.empty() ? "this address takes no parameters" : fmt::format("use {}", fmt::join(known, ", "));
    if (endpoint.route->format == Format::json) advice += "; those of a POST go in its JSON body";
    if (endpoint.route->format == Format::pairs)
      advice += "; for buckets and options use /v1/batch/get, /v1/batch/put or /v1/kv";
    return fail(ErrorCode::invalid, fmt::format("there is no parameter {} here: {}", gateway::quoted(name), advice));
  }
  wire::pack_str(packer, spelling->option);
  if (!endpoint.method->parameters.contains(spelling->option)) return pack_spelled(packer, *spelling, text);
  packer.pack_nil();  // it is among the positional parameters
  return {};
}

}  // namespace

std::optional<bool> read_flag(std::string_view text) {
  if (text.empty() || text == "1" || text == "true") return true;
  if (text == "0" || text == "false") return false;
  return std::nullopt;
}

std::vector<std::string_view> query_parameters(const Method& method, const Route& route) {
  std::vector<std::string_view> names;
  for (const Spelling& spelling : spellings)
    if (in_query(spelling, method, route)) names.push_back(spelling.name);
  return names;
}

Result<Operation> decode_target(const Request& request, const Endpoint& endpoint) {
  const Method& method = *endpoint.method;
  Bytes params;
  wire::BytesSink sink(params);
  wire::Packer packer(sink);
  // Monitors add cache busters to probes and documents, where no parameter can have a meaning.
  const bool has_query = endpoint.route->smaller_store || endpoint.route->path.starts_with("/v1/");
  packer.pack_array(static_cast<std::uint32_t>(method.parameters.size() + has_query));
  if (!has_query) return decode(method, params);
  for (const std::string& name : method.parameters)
    if (auto packed = pack_positional(packer, name, endpoint); !packed) return std::unexpected(packed.error());

  const auto context = method.options.contains("context") ? request.field("starling-context") : "";
  packer.pack_map(static_cast<std::uint32_t>(endpoint.target.query.size() + !context.empty()));
  if (!context.empty() && !pack_base64(packer.pack("context"), context))
    return fail(ErrorCode::bad_context, "the header Starling-Context is not base64");
  for (const auto& [name, text] : endpoint.target.query)
    if (auto packed = pack_option(packer, name, text, endpoint); !packed) return std::unexpected(packed.error());
  if (endpoint.route->format == Format::json) return Operation{&method};
  return decode(method, params);
}

}  // namespace starling::gateway::http
