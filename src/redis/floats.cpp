#include "redis/floats.hpp"

#include <array>
#include <cctype>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <cstdlib>

namespace starling::redis {

namespace {

template <class Float>
std::optional<Float> parse_strictly(BytesView view, Float (*convert)(const char*, char**)) {
  if (view.empty() || view.size() >= float_bytes_max || std::isspace(static_cast<unsigned char>(view[0])) != 0)
    return std::nullopt;
  const Bytes text(view);
  char* end = nullptr;
  errno = 0;
  const Float number = convert(text.c_str(), &end);
  const bool out_of_range = errno == ERANGE && (std::isinf(number) || number == 0);
  if (end != text.data() + text.size() || out_of_range || std::isnan(number)) return std::nullopt;
  return number;
}

}  // namespace

std::optional<long double> to_float(BytesView text) { return parse_strictly(text, std::strtold); }

Bytes float_text(long double number) {
  constexpr int decimals = 17;
  std::array<char, float_bytes_max> buffer{};
  Bytes text(buffer.data(),
             std::to_chars(buffer.begin(), buffer.end(), number, std::chars_format::fixed, decimals).ptr);
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text == "-0" ? "0" : text;
}

std::optional<double> to_score(BytesView text) { return parse_strictly(text, std::strtod); }

std::optional<double> to_score_bound(BytesView text) {
  const Bytes terminated(text);
  char* end = nullptr;
  const double score = std::strtod(terminated.c_str(), &end);
  return *end != '\0' || std::isnan(score) ? std::nullopt : std::optional(score);
}

Bytes score_text(double score) {
  constexpr int digits = 17;
  std::array<char, 32> buffer{};
  return {buffer.data(), std::to_chars(buffer.begin(), buffer.end(), score, std::chars_format::general, digits).ptr};
}

}  // namespace starling::redis
