#include "redis/encoding/resp.hpp"

#include <fmt/format.h>

#include "base/printable.hpp"

namespace starling::redis::resp {

Bytes integer(std::int64_t number) { return fmt::format(":{}\r\n", number); }

Bytes bulk(BytesView bytes) {
  Bytes reply;
  append_bulk(reply, bytes);
  return reply;
}

void append_bulk(Bytes& reply, BytesView bytes) {
  const fmt::format_int length(bytes.size());
  reply.reserve(reply.size() + length.size() + bytes.size() + 5);
  reply.append("$").append(length.data(), length.size()).append("\r\n").append(bytes).append("\r\n");
}

Bytes verbatim(Version version, std::string_view text) {
  return version == Version::resp3 ? fmt::format("={}\r\ntxt:{}\r\n", text.size() + 4, text) : bulk(text);
}

Bytes null(Version version) { return version == Version::resp3 ? "_\r\n" : "$-1\r\n"; }

Bytes null_array(Version version) { return version == Version::resp3 ? "_\r\n" : "*-1\r\n"; }

Bytes array(std::size_t items) { return fmt::format("*{}\r\n", items); }

Bytes map(Version version, std::size_t pairs) {
  return version == Version::resp3 ? fmt::format("%{}\r\n", pairs) : array(2 * pairs);
}

Bytes set(Version version, std::size_t members) {
  return version == Version::resp3 ? fmt::format("~{}\r\n", members) : array(members);
}

Bytes error(std::string_view prefix, std::string_view message) {
  constexpr std::size_t message_bytes_max = 1024;
  return fmt::format("-{} {}\r\n", prefix, printable(message.substr(0, message_bytes_max)));
}

Bytes error(const Error& fault) {
  switch (fault.code) {
    case ErrorCode::invalid:
    case ErrorCode::malformed: return error("ERR", fault.message);
    case ErrorCode::denied: return error("NOPERM", fault.message);
    case ErrorCode::unauthenticated: return error("NOAUTH", fault.message);
    case ErrorCode::not_home: return error("READONLY", fault.message);
    case ErrorCode::overloaded:
      return error(name_of(fault.code), fault.message + " (wait " + std::to_string(retry_after_ms(fault)) + " ms)");
    default: return error(name_of(fault.code), fault.message);
  }
}

Bytes errors(BytesView error, std::size_t count) {
  Bytes reply = count == 0 ? Bytes(error) : array(count);
  for (; count > 0; --count) reply += error;
  return reply;
}

std::unexpected<Error> syntax_error() { return fail(ErrorCode::invalid, "syntax error"); }

std::unexpected<Error> not_an_integer() { return fail(ErrorCode::invalid, "value is not an integer or out of range"); }

std::unexpected<Error> wrong_arity(std::string_view command) {
  return fail(ErrorCode::invalid, fmt::format("wrong number of arguments for '{}' command", command));
}

}  // namespace starling::redis::resp
