#include "gateway/http/routing/idempotency_key.hpp"

#include <optional>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "base/hash.hpp"
#include "gateway/http/syntax/fields.hpp"
#include "gateway/http/syntax/target.hpp"

namespace starling::gateway::http {
namespace {

constexpr std::size_t idempotency_key_bytes_max = 1024;
constexpr std::size_t uuid_digits = 32;
constexpr std::size_t ulid_digits = 26;

std::string_view without_enclosure(std::string_view text, char open, char close) {
  return text.size() >= 2 && text.front() == open && text.back() == close ? text.substr(1, text.size() - 2) : text;
}

/// Encodes a key as the TypeScript package does.
std::string package_spelling(std::string_view key) {
  constexpr std::string_view plain = "-.0123456789:ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz";
  std::string spelling;
  for (const char byte : key)
    spelling += plain.contains(byte) ? std::string(1, byte) : fmt::format("%{:02x}", static_cast<std::uint8_t>(byte));
  return spelling;
}

/// Returns the key in a header. Nothing tells whether the package has sent it, so its encoding is always undone, also
/// where the application's key looks like one.
std::string key_in(std::string_view header) {
  std::string key(without_enclosure(trimmed(header), '"', '"'));
  while (key.contains('%') && key.size() <= 3 * idempotency_key_bytes_max) {
    const auto decoded = decode_percent(key);
    if (!decoded || package_spelling(*decoded) != key) break;
    const std::string_view inner = without_enclosure(trimmed(*decoded), '"', '"');
    if (inner.empty()) return *decoded;
    key = inner;
  }
  return key;
}

/// Returns the digits of a UUID or ULID in lower case, and nothing for any other id, which clients may reuse.
std::optional<std::string> unique_id_in(std::string_view text) {
  constexpr std::string_view urn = "urn:uuid:";
  if (text.size() < ulid_digits) return std::nullopt;
  std::string id = lower(without_enclosure(without_enclosure(text, '"', '"'), '{', '}'));
  const auto consists_of = [&id](std::string_view digits) { return id.find_first_not_of(digits) == id.npos; };
  if (id.size() == ulid_digits && id.front() <= '7' && consists_of("0123456789abcdefghjkmnpqrstvwxyz")) return id;
  if (id.starts_with(urn)) id.erase(0, urn.size());
  std::erase(id, '-');
  if (id.size() == uuid_digits && consists_of("0123456789abcdef") && !consists_of("0")) return id;
  return std::nullopt;
}

}  // namespace

Result<> read_idempotency_key(const Request& request, const Endpoint& endpoint, const Settings& settings,
                              Operation& operation) {
  const Method& method = *endpoint.method;
  if (!method.writes() || method.effect == protocol::Effect::idempotent) return {};
  if (!request.has("idempotency-key")) {
    if (operation.options.request_id == 0) return {};
    if (const auto id = unique_id_in(endpoint.target.query.at("request_id")))
      operation.idempotency_key = {.hash = hash64(*id), .window = settings.idempotency_window, .is_request_id = true};
    return {};
  }
  if (method.permission != Permission::write)
    return fail(ErrorCode::invalid,
                fmt::format("{} cannot honour an Idempotency-Key, so nothing was done: omit the header, and check the "
                            "result before you repeat the request",
                            endpoint.route->path));
  const std::string_view header = without_enclosure(trimmed(request.field("idempotency-key")), '"', '"');
  const std::string key = key_in(request.field("idempotency-key"));
  if (key.empty() || key.size() > idempotency_key_bytes_max)
    return fail(ErrorCode::invalid,
                fmt::format("an Idempotency-Key has 1 to {} bytes, not {}: send a new UUID with each write",
                            idempotency_key_bytes_max, key.size()));
  const std::string spelling = package_spelling(key);
  operation.idempotency_key = {.hash = hash64(spelling),
                               .window = settings.idempotency_window,
                               .literal_hash = header == spelling ? 0 : hash64(header)};
  return {};
}

}  // namespace starling::gateway::http
