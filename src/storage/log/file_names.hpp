#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace starling::storage::log {

inline constexpr std::string_view segment_prefix = "segment-";
inline constexpr std::string_view index_prefix = "index-";
/// A compacted segment's file, kept for reuse.
inline constexpr std::string_view free_prefix = "free-";
/// A damaged segment that a salvage has kept for the operator.
inline constexpr std::string_view damaged_prefix = "damaged-";
inline constexpr const char* reserve_file_name = "reserve";
/// Markers of an unfinished salvage (salvage_log.cpp).
inline constexpr const char* staging_marker = "salvage";
inline constexpr const char* install_marker = "salvaged";

/// Returns a name such as "segment-0000000012".
std::string name_of(std::string_view prefix, std::uint32_t number);
/// Returns the number in such a name, or nothing for another name.
std::optional<std::uint32_t> number_in(std::string_view name, std::string_view prefix);

}  // namespace starling::storage::log
