#pragma once

#include <string>
#include <string_view>

/// Makes untrusted bytes safe for terminals and logs.
namespace starling {

/// Returns `bytes` with control characters (C0, DEL, C1) and invalid UTF-8 written as \n, \r, \t or \xNN. The ASCII
/// characters in `keep` are not escaped. Nor are backslashes, so escaping twice is harmless.
std::string printable(std::string_view bytes, std::string_view keep = {});

/// Returns equivalent JSON in which DEL and the C1 controls, which JSON allows in strings, are escaped too.
std::string printable_json(std::string_view json);

}  // namespace starling
