#include "otherbench/etcd.hpp"

#include <fmt/format.h>

namespace starling::otherbench {
namespace {

// RFC 9113. A frame's head is 24 bits of length, type, flags, stream.
constexpr std::string_view preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
constexpr std::size_t head_bytes = 9;
enum Type : std::uint8_t { data = 0, headers = 1, reset = 3, settings = 4, ping = 6, go_away = 7, window_update = 8 };
constexpr std::uint8_t end_stream = 1;    // of data and headers
constexpr std::uint8_t acknowledges = 1;  // of settings and ping
constexpr std::uint8_t end_headers = 4;
constexpr std::uint16_t initial_window_size = 4;
constexpr std::uint32_t window = 1 << 30;

void add_number(std::string& out, std::uint64_t number, int bytes) {
  for (int i = bytes - 1; i >= 0; --i) out += static_cast<char>(number >> (8 * i) & 0xffU);
}

std::uint32_t number_at(std::string_view in, std::size_t at, std::size_t bytes) {
  std::uint32_t number = 0;
  for (std::size_t i = 0; i < bytes; ++i) number = number << 8 | static_cast<unsigned char>(in[at + i]);
  return number;
}

void add_frame(std::string& out, Type type, std::uint8_t flags, std::uint32_t stream, std::string_view content) {
  add_number(out, content.size(), 3);
  out += static_cast<char>(type);
  out += static_cast<char>(flags);
  add_number(out, stream, 4);
  out += content;
}

std::string window_of(std::size_t bytes) {
  std::string content;
  add_number(content, bytes, 4);
  return content;
}

/// Encodes an HPACK (RFC 7541) literal shorter than 127 bytes.
std::string plain(std::string_view text) { return static_cast<char>(text.size()) + std::string(text); }

/// Encodes the headers using only HPACK's static table.
std::string request_headers(std::string_view path) {
  using namespace std::string_literals;
  return "\x83\x86"s                                // :method POST, :scheme http
         + "\x04"s + plain(path)                    // :path
         + "\x01"s + plain("etcd")                  // :authority
         + "\x0f\x10"s + plain("application/grpc")  // content-type
         + "\0"s + plain("te") + plain("trailers");
}

/// Appends a length-delimited protobuf field.
void add_field(std::string& out, int number, std::string_view value) {
  out += static_cast<char>(number << 3 | 2);
  std::size_t length = value.size();
  for (; length >= 0x80; length >>= 7) out += static_cast<char>(length | 0x80U);
  out += static_cast<char>(length);
  out += value;
}

/// Returns a TxnRequest that runs the PutRequest `put` if the key has this value.
std::string transaction(std::string_view key, std::string_view value, std::string_view put) {
  std::string compare = "\x10\x03";  // target: VALUE
  add_field(compare, 3, key);
  add_field(compare, 7, value);
  std::string success, request;
  add_field(success, 2, put);
  add_field(request, 1, compare);
  add_field(request, 2, success);
  return request;
}

/// Returns the field `succeeded` of a TxnResponse, which follows gRPC's prefix and a header of under 128 bytes.
bool succeeded(std::string_view message) {
  constexpr std::size_t header_at = 7;
  if (message.size() < header_at) return false;
  message.remove_prefix(std::min(message.size(), header_at + number_at(message, header_at - 1, 1)));
  return message.starts_with("\x10\x01");
}

}  // namespace

struct Etcd::Frame {
  std::uint32_t type, flags, stream;
  std::string_view content;
};

std::string Etcd::greeting() const {
  std::string out(preface), wide;
  add_number(wide, initial_window_size, 2);
  add_number(wide, window, 4);
  add_frame(out, settings, 0, 0, wide);
  add_frame(out, window_update, 0, 0, window_of(window));
  return out;
}

void Etcd::ask(std::span<const std::string> keys, std::string& out) {
  begin_batch();
  static const std::string put = request_headers("/etcdserverpb.KV/Put");
  static const std::string range = request_headers("/etcdserverpb.KV/Range");
  static const std::string txn = request_headers("/etcdserverpb.KV/Txn");
  awaited_ = static_cast<std::uint32_t>(keys.size());
  answer_bytes_.assign(keys.size(), 0);
  for (const std::string& key : keys) {
    std::string request;
    add_field(request, 1, key);
    if (!spec_.reads) add_field(request, 2, spec_.value);
    if (spec_.compares) request = transaction(key, spec_.value, request);
    std::string message(1, '\0');  // not compressed
    add_number(message, request.size(), 4);
    message += request;
    add_frame(out, headers, end_headers, next_stream_, spec_.reads ? range : spec_.compares ? txn : put);
    add_frame(out, data, end_stream, next_stream_, message);
    next_stream_ += 2;
  }
}

std::size_t Etcd::parse(std::string_view in, std::string& out) {
  std::size_t done = 0;
  while (in.size() - done >= head_bytes) {
    const std::size_t length = number_at(in, done, 3);
    if (in.size() - done - head_bytes < length) break;
    take({number_at(in, done + 3, 1), number_at(in, done + 4, 1), number_at(in, done + 5, 4),
          in.substr(done + head_bytes, length)},
         out);
    done += head_bytes + length;
  }
  return done;
}

void Etcd::take(const Frame& frame, std::string& out) {
  if (frame.type == settings && (frame.flags & acknowledges) == 0) add_frame(out, settings, acknowledges, 0, {});
  if (frame.type == ping && (frame.flags & acknowledges) == 0) add_frame(out, ping, acknowledges, 0, frame.content);
  if (frame.type == data) take_data(frame, out);
  const bool ends = (frame.type == data || frame.type == headers) && (frame.flags & end_stream) != 0;
  if (ends || frame.type == reset) end(frame);
}

void Etcd::take_data(const Frame& frame, std::string& out) {
  const std::size_t place = answer_bytes_.size() - (next_stream_ - frame.stream) / 2;
  if (place < answer_bytes_.size() && (!spec_.compares || succeeded(frame.content)))
    answer_bytes_[place] += frame.content.size();
  unacknowledged_ += frame.content.size();
  if (unacknowledged_ < window / 2) return;
  add_frame(out, window_update, 0, 0, window_of(unacknowledged_));
  unacknowledged_ = 0;
}

/// Completes a stream. An error has no message body, and an absent key no value.
void Etcd::end(const Frame& frame) {
  if (awaited_ == 0) return;
  --awaited_;
  const std::size_t place = answer_bytes_.size() - (next_stream_ - frame.stream) / 2;
  const std::size_t least = spec_.reads ? spec_.value.size() : 1;
  if (place >= answer_bytes_.size() || answer_bytes_[place] < least) fail("etcd refused it, or has no such key");
}

}  // namespace starling::otherbench
