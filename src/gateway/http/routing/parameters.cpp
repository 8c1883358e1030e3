#include "gateway/http/routing/parameters.hpp"

#include <charconv>
#include <cstdint>
#include <ranges>
#include <string>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>

#include "base/base64.hpp"
#include "base/duration_text.hpp"
#include "base/request_name.hpp"
#include "format/msgpack_map.hpp"
#include "format/msgpack_packer.hpp"
#include "gateway/handlers/decode.hpp"
#include "gateway/http/syntax/fields.hpp"
#include "gateway/http/syntax/handles.hpp"
#include "protocol/atomic.hpp"

namespace starling::gateway::http {

namespace {

constexpr std::size_t usual_parameter_bytes = 190;

template <class Integer>
std::optional<Integer> read_integer(std::string_view text, int base) {
  Integer number{};
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number, base);
  return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

std::optional<std::uint64_t> read_duration(std::string_view text, std::uint64_t ms_max) {
  const auto duration = parse_duration_text(text);
  if (!duration || std::cmp_greater(duration->count(), ms_max)) return std::nullopt;
  return duration->count();
}

/// Decodes base64. A plus that was pasted into a query without encoding arrives as a space.
std::optional<Bytes> read_opaque(std::string text) {
  std::ranges::replace(text, ' ', '+');
  return from_base64(text);
}

/// Returns a single-use id in decimal or hexadecimal. Any other id stays text, and so does one of an atomic write,
/// because older nodes must recognise its retries.
std::optional<std::uint64_t> read_single_use_id(const Method& method, std::string_view text) {
  const bool is_hex = text.starts_with("0x");
  const auto id = read_integer<std::uint64_t>(text.substr(is_hex ? 2 : 0), is_hex ? 16 : 10);
  return id && names_single_write(*id) && method.target != protocol::Target::proposer ? id : std::nullopt;
}

/// Packs the text of a query's parameter as its option's type.
Result<> pack_text(wire::Packer& packer, const protocol::QueryParameter& parameter, BytesView text) {
  const Option& option = *parameter.option;
  const auto pack = [&](const auto& value, std::string_view must_be) -> Result<> {
    if (value) packer.pack(*value);
    if (value) return {};
    const std::string expected = fmt::format(fmt::runtime(must_be), option.max / 1000);
    return fail(ErrorCode::invalid,
                fmt::format("{} must be {}, not {}", parameter.name, expected, gateway::quoted(text)));
  };
  // A version may come straight from an ETag header.
  if (&option == &protocol::version && text.size() > 2 && text.starts_with('"') && text.ends_with('"'))
    text = text.substr(1, text.size() - 2);
  using enum protocol::Type;
  switch (option.type) {
    case flag: return pack(read_flag(text), "true or false");
    case number: return pack(read_natural(text), "a number");
    case duration: return pack(read_duration(text, option.max), "a time of at most {} s, as in 500ms or 2s");
    case ttl:
      return pack(read_duration(text == "0" || text == "never" ? "0s" : text, option.max),
                  "'never' or a time of at most 100 years, as in 500ms, 30s, 10m, 12h or 7d");
    case checksum: return pack(read_integer<std::uint32_t>(text, 16), "a CRC-32 in 8 hex digits");
    case integer: return pack(read_integer<std::int64_t>(text, 10), "an integer of at most 64 bits");
    case opaque: return pack(read_opaque(std::string(text)), "as an earlier response had it");
    case list:
    case one_or_list: {
      auto items = std::views::split(text, ',');
      packer.pack_array(static_cast<std::uint32_t>(std::ranges::distance(items)));
      for (const auto item : items) wire::pack_str(packer, BytesView(item.begin(), item.end()));
      return {};
    }
    default: break;
  }
  if (option.type == level_or_flag && !read_natural(text) && read_flag(text)) return pack(read_flag(text), {});
  if ((option.type == level || option.type == level_or_flag) && read_natural(text)) return pack(read_natural(text), {});
  wire::pack_str(packer, text);
  return {};
}

/// Returns the first parameter of the endpoint's query that matches.
std::optional<protocol::QueryParameter> find_in_query(const Endpoint& endpoint, const auto& matches) {
  std::optional<protocol::QueryParameter> found;
  for_each_in_query(*endpoint.method, *endpoint.route, [&](const protocol::QueryParameter& parameter) {
    if (!found && matches(parameter)) found = parameter;
  });
  return found;
}

/// Returns the parameter that ends the path, or the query's `key` that replaces it.
Result<Bytes> read_path_parameter(const Route& route, const Target& target) {
  const std::size_t start = route.path.find('{');
  const std::string_view rest = std::string_view(target.path).substr(start);
  if (!route.is_v2() || !route.path.ends_with("{key}") || !target.query.contains("key")) return decode_percent(rest);
  if (rest == "-") return target.query.at("key");
  return fail(ErrorCode::invalid, fmt::format("both the path and the query name a key: write {0}KEY or {0}-?key=KEY",
                                              route.path.substr(0, start)));
}

/// Returns whether a valid parameter of the query is no option of the method, so that its decoder must not see it.
bool is_of_route(const Endpoint& endpoint, std::string_view name) {
  if (name == protocol::key_in_query.http) return endpoint.route->path.ends_with("{key}");
  if (name == protocol::preview.http) return true;
  const Option* extra = endpoint.route->extra;
  return extra != nullptr && extra->name == name && !endpoint.method->has(*extra);
}

Result<> pack_positional(wire::Packer& packer, const Option* option, const Endpoint& endpoint) {
  const auto& [method, route, target] = endpoint;
  if (route->path.ends_with('}') && option == method->path_parameter()) {
    const auto rest = read_path_parameter(*route, target);
    if (!rest) return std::unexpected(rest.error());
    wire::pack_bin(packer,
                   option->type == protocol::Type::opaque ? BytesView(handle_in_path(*rest)) : BytesView(*rest));
  } else if (const auto parameter = find_in_query(endpoint, [&](const auto& one) { return one.option == option; })) {
    const auto given = target.query.find(std::string(parameter->name));
    if (given != target.query.end()) return pack_text(packer, *parameter, given->second);
    return fail(ErrorCode::invalid,
                fmt::format("the address has no {0}: write {1}?{0}=...", parameter->name, target.path));
  } else if (option->type == protocol::Type::bytes) {
    wire::pack_bin(packer, {});
  } else {
    option->type == protocol::Type::number ? packer.pack_uint64(0) : packer.pack_array(0);
  }
  return {};
}

Result<> pack_option(wire::Packer& packer, const std::string& name, BytesView text, const Endpoint& endpoint) {
  const auto parameter = find_in_query(endpoint, [&](const auto& one) { return one.name == name; });
  if (!parameter) {
    const auto known = query_parameters(*endpoint.method, *endpoint.route);
    std::string advice =
        known.empty() ? "this address takes no parameters" : fmt::format("use {}", fmt::join(known, ", "));
    if (endpoint.route->format == Format::json) advice += "; those of a POST go in its JSON body";
    if (endpoint.route->format == Format::feed) advice += "; the position goes in the JSON body";
    if (endpoint.route->format == Format::pairs)
      advice += "; for buckets and options use /v1/batch/get, /v1/batch/put or /v1/kv";
    return fail(ErrorCode::invalid, fmt::format("there is no parameter {} here: {}", gateway::quoted(name), advice));
  }
  if (parameter->option == &protocol::preview && read_natural(text) == 0U)
    return fail(ErrorCode::invalid, "preview must be at least 1");
  // A time that a program has computed must not make a value permanent by reaching 0.
  if (parameter->option->type == protocol::Type::ttl && endpoint.route->is_v2() &&
      (text == "0" || read_duration(text, 0)))
    return fail(ErrorCode::invalid, "ttl is 0: give at least 1ms, or 'never' for a value that does not expire");
  wire::pack_str(packer, parameter->option->name);
  const bool is_id = parameter->option->type == protocol::Type::request_id;
  if (const auto id = is_id ? read_single_use_id(*endpoint.method, text) : std::nullopt)
    packer.pack_uint64(*id);
  else if (endpoint.route->format != Format::json && endpoint.method->parameters.contains(parameter->option))
    packer.pack_nil();  // it is among the positional parameters
  else
    return pack_text(packer, *parameter, text);
  return {};
}

/// Returns the most parameters that the query of any route may have.
consteval std::size_t query_parameters_max() {
  std::size_t most = 0;
  for (const Method& method : protocol::methods) {
    std::size_t count = method.parameters.size() + 1;  // with Route::extra
    for (const Option* option : method.options) count += option->http.empty() ? 0 : 1;
    most = std::max(most, count);
  }
  return most;
}
static_assert(query_parameters_max() < wire::MapHeader::entries_max, "a query and a context fit in one small map");

}  // namespace

std::optional<bool> read_flag(std::string_view text) {
  if (text.empty() || text == "1" || text == "true") return true;
  if (text == "0" || text == "false") return false;
  return std::nullopt;
}

std::vector<std::string_view> query_parameters(const Method& method, const Route& route) {
  std::vector<std::string_view> names;
  for_each_in_query(method, route, [&](const protocol::QueryParameter& parameter) { names.push_back(parameter.name); });
  return names;
}

Result<Bytes> pack_query(const Endpoint& endpoint) {
  Bytes map;
  wire::BytesSink sink(map);
  wire::Packer packer(sink);
  packer.pack_map(static_cast<std::uint32_t>(endpoint.target.query.size()));
  for (const auto& [name, text] : endpoint.target.query)
    if (auto packed = pack_option(packer, name, text, endpoint); !packed) return std::unexpected(packed.error());
  return map;
}

Result<Operation> decode_target(const Request& request, const Endpoint& endpoint) {
  const Method& method = *endpoint.method;
  if (endpoint.route->format == Format::json) return Operation{&method};  // its codec merges query and body
  Bytes params;
  params.reserve(usual_parameter_bytes);
  wire::BytesSink sink(params);
  wire::Packer packer(sink);
  // Monitors add cache busters to probes and documents, where no parameter can have a meaning.
  const bool has_query =
      endpoint.route->is_v2() || endpoint.route->smaller_store || endpoint.route->path.starts_with("/v1/");
  packer.pack_array(static_cast<std::uint32_t>(method.parameters.size() + has_query));
  if (!has_query) return decode(method, params);
  for (const Option* parameter : method.parameters)
    if (auto packed = pack_positional(packer, parameter, endpoint); !packed) return std::unexpected(packed.error());

  const auto context = method.has(protocol::context) ? request.field("starling-context") : "";
  // Only distinct parameters of the route are counted, and no route has more than the header can count.
  const wire::MapHeader options(params);
  if (!context.empty()) {
    if (!pack_text(packer.pack("context"), {{}, &protocol::context}, context))
      return fail(ErrorCode::bad_context, "the header Starling-Context is not base64");
    options.count_entry(params);
  }
  for (const auto& [name, text] : endpoint.target.query) {
    const std::size_t before = params.size();
    if (auto packed = pack_option(packer, name, text, endpoint); !packed) return std::unexpected(packed.error());
    if (is_of_route(endpoint, name))
      params.resize(before);
    else
      options.count_entry(params);
  }
  return decode(method, params);
}

}  // namespace starling::gateway::http
