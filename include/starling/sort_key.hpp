#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "starling/result.hpp"

/// Encodes numbers, times and tuples as text that sorts like the values. The Python client produces the same bytes.
/// Encoders throw std::out_of_range for a value that has no encoding. Decoders fail with `invalid` for other text.
namespace starling::api::sort_key {

using Time = std::chrono::time_point<std::chrono::system_clock, std::chrono::microseconds>;

/// Returns 19 digits; for a negative number, "-" and the digits of 10^19 + number.
std::string encode(std::int64_t number);
template <std::integral Integer>
std::string encode(Integer number) {
  if (!std::in_range<std::int64_t>(number)) throw std::out_of_range("an integer in a sort key must be below 2^63");
  return encode(static_cast<std::int64_t>(number));
}
/// Returns 16 hex digits, which do not sort among those of integers. NaN has no encoding.
std::string encode(double number);
/// Returns "YYYY-MM-DDTHH:MM:SS.ffffffZ" in UTC, for the years 1 to 9999. A finer time is rounded down.
std::string encode(Time time);
template <class Duration>
std::string encode(std::chrono::time_point<std::chrono::system_clock, Duration> time) {
  return encode(std::chrono::floor<Time::duration>(time));
}
inline std::string encode(std::string_view text) { return std::string(text); }

/// Appends an encoded part to a tuple.
void append(std::string& key, std::string_view part);
/// Returns a key that sorts part by part. A shorter tuple is the prefix that finds its extensions.
template <class... Parts>
std::string tuple(const Parts&... parts) {
  std::string key;
  (sort_key::append(key, sort_key::encode(parts)), ...);
  return key;
}

Result<std::int64_t> decode_integer(std::string_view key);
Result<double> decode_double(std::string_view key);
Result<Time> decode_time(std::string_view key);
/// Returns the parts of a tuple: strings as they were given, and the others ready for their decoders.
Result<std::vector<std::string>> decode_tuple(std::string_view key);

}  // namespace starling::api::sort_key
