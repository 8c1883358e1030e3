#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gateway/http/syntax/message.hpp"

namespace starling::gateway::http {

std::string lower(std::string_view text);
std::string_view trimmed(std::string_view text);
/// Returns the text up to a separator, and removes both from `rest`.
std::string_view take_until(std::string_view& rest, char separator);
/// Parses digits, and nothing else.
std::optional<std::uint64_t> read_natural(std::string_view text, int base = 10);

/// The media ranges of an Accept header, in lower case, with their weights.
using Accepted = std::vector<std::pair<std::string, double>>;
Accepted read_accept(const Request& request);
/// Returns the weight of a type that is listed by name, or 0.
double weight_of(const Accepted& accepted, std::string_view type);

inline bool is_conditional(const Request& request) { return request.has("if-match") || request.has("if-none-match"); }
/// Parses If-Match, which compares strongly, and If-None-Match, which compares weakly (RFC 9110 §13.1).
Precondition read_precondition(const Request& request);
/// Returns the type to store with a value; empty for none.
std::string_view read_content_type(const Request& request);

}  // namespace starling::gateway::http
