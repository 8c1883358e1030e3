#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "kvcli/output/output.hpp"

/// Shows times to live. Zero means never.
namespace starling::cli {

/// Returns the time exactly, as --ttl takes it: "90s", "1h", "never".
std::string ttl_text(std::chrono::milliseconds ttl);
/// Returns "in 9 min", or "never".
std::string expiry_text(std::chrono::milliseconds ttl);
/// Tells on standard error when a value expires, if it does.
void say_expiry(std::chrono::milliseconds ttl, std::string_view key = {});

/// Returns `object` with `ttl_ms` if the key expires, and with `ttls_ms` if any of its values does.
Json with_ttl(Json object, std::chrono::milliseconds ttl, const std::vector<std::chrono::milliseconds>& ttls = {});
Json with_ttl(Json object, const api::Holding& holding);
Json with_ttl(Json object, const api::ScanItem& item);

}  // namespace starling::cli
