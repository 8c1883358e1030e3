#pragma once

#include <optional>

#include "base/bytes.hpp"

/// Floating-point numbers, read and written as by Redis 7.0. None of the parsers returns NaN.
namespace starling::redis {

/// Enough for any long double in fixed notation.
inline constexpr std::size_t float_bytes_max = std::size_t{5} * 1024;

/// For INCRBYFLOAT and HINCRBYFLOAT.
std::optional<long double> to_float(BytesView text);
Bytes float_text(long double number);

std::optional<double> to_score(BytesView text);
/// Also accepts an empty text, leading spaces and overflow.
std::optional<double> to_score_bound(BytesView text);
Bytes score_text(double score);

}  // namespace starling::redis
