#include "gateway/text/command.hpp"

#include <algorithm>
#include <string_view>

#include "format/key.hpp"

namespace starling::gateway {

namespace {

constexpr std::size_t verb_bytes = 4;
constexpr std::string_view http_version = " HTTP/";

const Method* method_of_verb(BytesView typed) {
  if (typed.size() != verb_bytes || typed.back() != ' ') return nullptr;
  typed.remove_suffix(1);
  const auto same = [](char letter, char lower) { return (letter | 0x20) == lower; };
  for (const Method& method : protocol::methods)
    if (std::ranges::equal(typed, method.text_verb, same)) return &method;
  return nullptr;
}

}  // namespace

Result<std::optional<TextCommand>> read_text_command(BytesView input, bool ended) {
  if (input.size() < verb_bytes && !ended) return std::nullopt;
  const Method* method = method_of_verb(input.substr(0, verb_bytes));
  if (method == nullptr)
    return fail(ErrorCode::malformed, "a request is GET KEY, DEL KEY, or PUT KEY and then the value");

  input.remove_prefix(verb_bytes);
  const BytesView key = input.substr(0, input.find_first_of(text_blanks));
  if (key.size() > ring::key_bytes_max) return fail(ErrorCode::invalid, "a key has 1 to 4096 bytes");
  BytesView rest = input.substr(key.size());
  if (rest.starts_with(http_version))
    return fail(ErrorCode::unsupported, "HTTP is served at the address of listen.http");
  if (!ended && (http_version.starts_with(rest) || rest == "\r")) return std::nullopt;

  if (method->has(protocol::value)) {
    rest.remove_prefix(rest.starts_with("\r\n") ? 2 : std::min<std::size_t>(rest.size(), 1));
    return TextCommand{method, key, rest};
  }
  const BytesView line = rest.substr(0, rest.find('\n'));
  if (line.size() > ring::key_bytes_max || line.find_first_not_of(text_blanks) != BytesView::npos)
    return fail(ErrorCode::malformed, "one key is all that a line may name, and it has no spaces here");
  if (line.size() == rest.size() && !ended) return std::nullopt;
  return TextCommand{method, key, rest.substr(line.size())};
}

}  // namespace starling::gateway
