#pragma once

#include <string>
#include <string_view>

#include "base/error.hpp"

/// The one reader of keys, logins and certificates. A *source* is what a setting, flag or variable gives: the path of
/// a file, or the file's content, as a secret store supplies it.
namespace starling::security {

/// Returns whether `source` is content rather than a path. The name of an existing file is always a path.
bool is_content(const std::string& source);

/// Returns the text of a source, of at most 1 MiB, after repair_secret(). An error reads well after the source's name
/// and a colon.
Result<std::string> read_secret(const std::string& source);

/// Undoes what editors, shells and secret stores do to a file: UTF-16, a byte-order mark, surrounding quotes, base64,
/// and line breaks that are escaped or lost. Returns other text unchanged.
std::string repair_secret(std::string text);

/// Returns how a message names a source: by its path, unless that could be a secret.
std::string source_name(const std::string& source);

/// Returns `text` with "[hidden]" in place of everything that could be a key or a token, also in base64.
std::string hide_secrets(std::string_view text);

/// Returns whether `text` contains the beginning of a key or login. Use it where hide_secrets() alone would hide too
/// much, as in messages that quote users' keys.
bool mentions_secret(std::string_view text);

}  // namespace starling::security
