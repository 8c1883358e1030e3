#include "gateway/http/syntax/target.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "gateway/http/syntax/fields.hpp"
#include "gateway/operation/names.hpp"

namespace starling::gateway::http {

namespace {

/// Decodes a part of a query, where a plus is a space.
Result<Bytes> decode_form(std::string_view text) {
  if (!text.contains('+')) return decode_percent(text);
  std::string spaced(text);
  std::ranges::replace(spaced, '+', ' ');
  return decode_percent(spaced);
}

}  // namespace

Result<Bytes> decode_percent(std::string_view text) {
  Bytes decoded;
  while (text.contains('%')) {
    decoded += take_until(text, '%');
    const auto byte = read_natural(text.substr(0, 2), 16);
    if (!byte || text.size() < 2)
      return fail(ErrorCode::invalid,
                  fmt::format("'%{}' in the address encodes no byte; a percent sign itself is %25", text.substr(0, 2)));
    decoded += static_cast<char>(*byte);
    text.remove_prefix(2);
  }
  decoded += text;
  return decoded;
}

Result<Target> read_target(std::string_view text) {
  Target target;
  if (text.starts_with("http://") || text.starts_with("https://")) {
    text.remove_prefix(text.find("//") + 2);
    target.authority = text.substr(0, text.find_first_of("/?"));
    text.remove_prefix(target.authority.size());
  }
  target.path = take_until(text, '?');
  while (!text.empty()) {
    std::string_view parameter = take_until(text, '&');
    if (parameter.empty()) continue;
    const auto name = decode_form(take_until(parameter, '='));
    auto value = name ? decode_form(parameter) : name;
    if (!value) return std::unexpected(value.error());
    if (!target.query.emplace(*name, *std::move(value)).second)
      return fail(ErrorCode::malformed, fmt::format("the parameter {} is there twice", gateway::quoted(*name)));
  }
  return target;
}

}  // namespace starling::gateway::http
