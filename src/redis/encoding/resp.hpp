#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/bytes.hpp"
#include "base/error.hpp"

/// Encodes replies.
namespace starling::redis::resp {

enum class Version : std::uint8_t { resp2 = 2, resp3 = 3 };

inline constexpr const char* ok = "+OK\r\n";
inline constexpr const char* wrong_type = "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n";

Bytes integer(std::int64_t number);
Bytes bulk(BytesView bytes);
void append_bulk(Bytes& reply, BytesView bytes);
/// Encodes text that redis-cli prints without quoting.
Bytes verbatim(Version version, std::string_view text);
Bytes null(Version version);
Bytes null_array(Version version);
/// These return a header, which the items follow.
Bytes array(std::size_t items);
Bytes map(Version version, std::size_t pairs);
Bytes set(Version version, std::size_t members);

Bytes error(std::string_view prefix, std::string_view message);
/// Uses Redis's prefix for the code where there is one, and else the code's name.
Bytes error(const Error& fault);
/// Returns the reply of a failed EXEC: the encoded error for each command. phpredis reads as many replies as it has
/// queued commands, and would wait for them behind a single error.
Bytes errors(BytesView error, std::size_t count);

/// Faults that several commands report, in Redis's words.
std::unexpected<Error> syntax_error();
std::unexpected<Error> not_an_integer();
std::unexpected<Error> wrong_arity(std::string_view command);

}  // namespace starling::redis::resp
