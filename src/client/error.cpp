#include "client/error.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "client/fields.hpp"
#include "protocol/results/plain.hpp"

namespace starling {
namespace {

using Code = api::ErrorCode;

/// The codes of the public API. Nodes have others for each other.
constexpr std::array<std::pair<Code, ErrorCode>, 18> codes{{
    {Code::invalid, ErrorCode::invalid},
    {Code::malformed, ErrorCode::malformed},
    {Code::unsupported, ErrorCode::unsupported},
    {Code::not_found, ErrorCode::not_found},
    {Code::not_ready, ErrorCode::not_ready},
    {Code::overloaded, ErrorCode::overloaded},
    {Code::unavailable, ErrorCode::unavailable},
    {Code::timed_out, ErrorCode::timed_out},
    {Code::in_doubt, ErrorCode::in_doubt},
    {Code::bad_context, ErrorCode::bad_context},
    {Code::too_many_siblings, ErrorCode::too_many_siblings},
    {Code::denied, ErrorCode::denied},
    {Code::disk_full, ErrorCode::disk_full},
    {Code::storage_failed, ErrorCode::storage_failed},
    {Code::connection_lost, ErrorCode::connection_lost},
    {Code::unauthenticated, ErrorCode::unauthenticated},
    {Code::position_expired, ErrorCode::position_expired},
    {Code::not_home, ErrorCode::not_home},
}};

/// A code that this build does not know is something it does not support.
Code code_named(std::string_view name) {
  auto found = std::ranges::find(codes, name, [](const auto& entry) { return name_of(entry.second); });
  return found == codes.end() ? Code::unsupported : found->first;
}

api::Outcome outcome_of(Code code) { return code == Code::in_doubt ? api::Outcome::in_doubt : api::Outcome::refused; }

struct ErrorMap {
  std::optional<std::string> name;
  std::string message;
  std::vector<std::string> acked;
  std::uint64_t retry_after_ms{};
};

ErrorMap read_error_map(wire::Reader error) {
  ErrorMap map;
  client::Field({}, error).read_fields(protocol::results::Error(), map);
  map.retry_after_ms = std::min<std::uint64_t>(map.retry_after_ms, 60'000);
  return map;
}

}  // namespace

ErrorMeaning client::meaning_of(api::ErrorCode code) {
  auto found = std::ranges::find(codes, code, [](const auto& entry) { return entry.first; });
  return found == codes.end() ? ErrorMeaning{.name = "UNKNOWN"} : starling::meaning_of(found->second);
}

std::string_view api::name_of(ErrorCode code) { return client::meaning_of(code).name; }

api::Error client::decode_error(wire::Reader error) {
  if (error.peek() == wire::Kind::bytes) {
    BytesView words = error.bytes();
    std::size_t space = std::min(words.find(' '), words.size());
    Code code = code_named(words.substr(0, space));
    return {code, outcome_of(code), std::string(words.substr(std::min(space + 1, words.size()))), {}};
  }
  ErrorMap map = read_error_map(error);
  const Code code = map.name ? code_named(*map.name) : Code::malformed;
  api::Error decoded{code, outcome_of(code), std::move(map.message), std::move(map.acked)};
  decoded.retry_after = std::chrono::milliseconds(map.retry_after_ms);
  return decoded;
}

Error client::decode_node_error(wire::Reader error) {
  ErrorMap map = read_error_map(error);
  Error decoded{ErrorCode::unsupported, std::move(map.message), static_cast<std::uint32_t>(map.retry_after_ms)};
  for (const auto& [public_code, code] : codes)
    if (map.name == name_of(code)) decoded.code = code;
  for (const ErrorCode code : {ErrorCode::stale_ring, ErrorCode::wrong_cluster})
    if (map.name == name_of(code)) decoded.code = code;
  return decoded;
}

api::Error client::to_api(const Error& error) {
  Code code = code_named(name_of(error.code));
  return {code, outcome_of(code), error.message, {}};
}

}  // namespace starling
