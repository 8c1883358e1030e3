#include "gateway/http/syntax/message.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

namespace starling::gateway::http {

namespace {

std::string_view reason_of(std::uint16_t status) {
  switch (status) {
    case 201: return "Created";
    case 204: return "No Content";
    case 206: return "Partial Content";
    case 300: return "Multiple Choices";
    case 304: return "Not Modified";
    case 400: return "Bad Request";
    case 401: return "Unauthorized";
    case 403: return "Forbidden";
    case 404: return "Not Found";
    case 405: return "Method Not Allowed";
    case 406: return "Not Acceptable";
    case 408: return "Request Timeout";
    case 409: return "Conflict";
    case 410: return "Gone";
    case 412: return "Precondition Failed";
    case 413: return "Content Too Large";
    case 415: return "Unsupported Media Type";
    case 416: return "Range Not Satisfiable";
    case 417: return "Expectation Failed";
    case 421: return "Misdirected Request";
    case 431: return "Request Header Fields Too Large";
    case 500: return "Internal Server Error";
    case 501: return "Not Implemented";
    case 503: return "Service Unavailable";
    case 504: return "Gateway Timeout";
    case 507: return "Insufficient Storage";
    default: return "Other";
  }
}

std::string format_date(WallTime now) {
  using namespace std::chrono;
  const sys_days date{days(now.unix_ms / 86'400'000)};
  const year_month_day civil(date);
  const std::uint64_t second = now.unix_ms / 1000 % 86'400;
  const auto name = [](std::string_view names, unsigned index) { return names.substr(3 * index, 3); };
  return fmt::format("Date: {}, {:02} {} {} {:02}:{:02}:{:02} GMT\r\n",
                     name("SunMonTueWedThuFriSat", weekday(date).c_encoding()), unsigned{civil.day()},
                     name("JanFebMarAprMayJunJulAugSepOctNovDec", unsigned{civil.month()} - 1), int{civil.year()},
                     second / 3600, second / 60 % 60, second % 60);
}

/// Returns the Date header, which is formatted once a second.
const std::string& date_header(WallTime now) {
  thread_local std::optional<std::uint64_t> second;
  thread_local std::string header;
  if (std::exchange(second, now.unix_ms / 1000) != now.unix_ms / 1000) header = format_date(now);
  return header;
}

/// Keeps browsers from guessing the type of a response, and from giving it to pages of other origins.
constexpr std::string_view browser_headers =
    "X-Content-Type-Options: nosniff\r\n"
    "Cross-Origin-Resource-Policy: same-origin\r\n";

}  // namespace

std::string_view Request::field(std::string_view name) const {
  const auto found = std::ranges::find(fields, name, &Field::name);
  return found == fields.end() ? std::string_view{} : std::string_view(found->value);
}

bool Request::has(std::string_view name) const { return std::ranges::contains(fields, name, &Field::name); }

Response::Response(std::uint16_t code, std::string_view content_type, Piece content) : status(code) {
  constexpr std::size_t usual_fields = 8;
  fields.reserve(usual_fields);
  fields.push_back({"Content-Type", std::string(content_type)});
  body.push_back(std::move(content));
}

Response&& Response::with(std::string_view name, std::string value) && {
  fields.push_back({std::string(name), std::move(value)});
  return std::move(*this);
}

void append_head(Bytes& out, const Response& response, bool keep_alive, WallTime now) {
  out.reserve(512);
  if (response.status == 200)
    out += "HTTP/1.1 200 OK\r\n";
  else
    out += fmt::format("HTTP/1.1 {} {}\r\n", response.status, reason_of(response.status));
  for (const auto& [name, value] : response.fields) out.append(name).append(": ").append(value).append("\r\n");
  if (!std::ranges::contains(response.fields, std::string_view("Cache-Control"), &Field::name))
    out += "Cache-Control: no-store\r\n";
  out += browser_headers;
  out += date_header(now);
  std::uint64_t length = 0;
  for (const Piece& piece : response.body)
    length += std::holds_alternative<Bytes>(piece) ? std::get<Bytes>(piece).size() : std::get<op::Read>(piece).length;
  if (response.status != 204 && response.status != 304)
    out.append("Content-Length: ").append(std::to_string(length)).append("\r\n");
  out += keep_alive ? "Connection: keep-alive\r\n\r\n" : "Connection: close\r\n\r\n";
}

}  // namespace starling::gateway::http
