#pragma once

#include <chrono>
#include <string>
#include <string_view>

/// Shows times to live. Zero means never.
namespace starling::cli {

/// Returns the time exactly, as --ttl takes it: "90s", "1h", "never".
std::string ttl_text(std::chrono::milliseconds ttl);
/// Returns "in 9 min", or "never".
std::string expiry_text(std::chrono::milliseconds ttl);
/// Tells on standard error when a value expires, if it does.
void say_expiry(std::chrono::milliseconds ttl, std::string_view key = {});

}  // namespace starling::cli
