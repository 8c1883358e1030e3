#include "starling/sort_key.hpp"

#include <bit>
#include <charconv>
#include <cmath>

#include "client/error.hpp"

namespace starling::api::sort_key {
namespace {

namespace chrono = std::chrono;

constexpr std::uint64_t negative_offset = 10'000'000'000'000'000'000U;
constexpr std::uint64_t sign_bit = std::uint64_t{1} << 63;
constexpr std::string_view time_form = "YYYY-MM-DDTHH:MM:SS.ffffffZ";
constexpr char terminator = ' ';
constexpr char escape = '!';  ///< precedes the bytes up to itself, so that none of a part sorts below the terminator
constexpr int escape_offset = 0x40;

std::string padded(std::integral auto number, std::size_t width, int base = 10) {
  char digits[20];
  const std::string_view text(digits, std::to_chars(digits, std::end(digits), number, base).ptr);
  return std::string(width - text.size(), '0').append(text);
}

/// Returns the number at the start of the text, or 0. The decoders check their results by encoding them again.
std::uint64_t leading_number(std::string_view text, int base = 10) {
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number, base);
  return number;
}

bool has_encoding(Time time) {
  return time >= chrono::sys_days(chrono::year(1) / 1 / 1) && time < chrono::sys_days(chrono::year(10'000) / 1 / 1);
}

auto not_encoded(const std::string& kind) {
  return client::refuse(ErrorCode::invalid, "the sort key is not an encoded " + kind);
}

}  // namespace

std::string encode(std::int64_t number) {
  if (number >= 0) return padded(number, 19);
  return '-' + padded(negative_offset + static_cast<std::uint64_t>(number), 19);
}

std::string encode(double number) {
  if (std::isnan(number)) throw std::out_of_range("NaN has no order, and cannot be in a sort key");
  const auto bits = std::bit_cast<std::uint64_t>(number);
  return padded(number < 0 ? ~bits : bits | sign_bit, 16, 16);
}

std::string encode(Time time) {
  if (!has_encoding(time)) throw std::out_of_range("a time in a sort key must be in the years 1 to 9999");
  const auto day = chrono::floor<chrono::days>(time);
  const chrono::year_month_day date(day);
  const chrono::hh_mm_ss clock(time - day);
  return padded(int{date.year()}, 4) + '-' + padded(unsigned{date.month()}, 2) + '-' + padded(unsigned{date.day()}, 2) +
         'T' + padded(clock.hours().count(), 2) + ':' + padded(clock.minutes().count(), 2) + ':' +
         padded(clock.seconds().count(), 2) + '.' + padded(clock.subseconds().count(), 6) + 'Z';
}

void append(std::string& key, std::string_view part) {
  for (const char byte : part) {
    if (static_cast<unsigned char>(byte) > escape)
      key += byte;
    else
      key += {escape, static_cast<char>(byte + escape_offset)};
  }
  key += terminator;
}

Result<std::int64_t> decode_integer(std::string_view key) {
  const auto number = static_cast<std::int64_t>(key.starts_with('-') ? leading_number(key.substr(1)) - negative_offset
                                                                     : leading_number(key));
  if (encode(number) != key) return not_encoded("integer");
  return number;
}

Result<double> decode_double(std::string_view key) {
  const std::uint64_t bits = leading_number(key, 16);
  const auto number = std::bit_cast<double>((bits & sign_bit) != 0 ? bits ^ sign_bit : ~bits);
  if (std::isnan(number) || encode(number) != key) return not_encoded("double");
  return number;
}

Result<Time> decode_time(std::string_view key) {
  if (key.size() != time_form.size()) return not_encoded("time");
  const auto at = [&](std::size_t offset, std::size_t width) {
    return static_cast<int>(leading_number(key.substr(offset, width)));
  };
  const Time time = chrono::sys_days(chrono::year(at(0, 4)) / at(5, 2) / at(8, 2)) + chrono::hours(at(11, 2)) +
                    chrono::minutes(at(14, 2)) + chrono::seconds(at(17, 2)) + chrono::microseconds(at(20, 6));
  if (!has_encoding(time) || encode(time) != key) return not_encoded("time");
  return time;
}

Result<std::vector<std::string>> decode_tuple(std::string_view key) {
  std::vector<std::string> parts;
  std::string part, encoded;
  for (std::size_t i = 0; i < key.size(); ++i) {
    if (key[i] == terminator)
      append(encoded, parts.emplace_back(std::exchange(part, {})));
    else
      part += key[i] == escape && i + 1 < key.size() ? static_cast<char>(key[++i] - escape_offset) : key[i];
  }
  if (encoded != key) return not_encoded("tuple");
  return parts;
}

}  // namespace starling::api::sort_key
