#include "otherbench/etcd.hpp"

#include <fmt/format.h>

#include "common/load/keys.hpp"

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

void add_varint(std::string& out, std::size_t number) {
  for (; number >= 0x80; number >>= 7) out += static_cast<char>(number | 0x80U);
  out += static_cast<char>(number);
}

std::size_t take_varint(std::string_view& in) {
  std::size_t number = 0;
  for (int shift = 0; shift < 64 && !in.empty(); shift += 7) {
    const std::size_t byte = number_at(in, 0, 1);
    in.remove_prefix(1);
    number |= (byte & 0x7fU) << shift;
    if (byte < 0x80) break;
  }
  return number;
}

/// Appends a length-delimited protobuf field.
void add_field(std::string& out, int number, std::string_view value) {
  out += static_cast<char>(number << 3 | 2);
  add_varint(out, value.size());
  out += value;
}

/// Returns the next length-delimited field with this number, and consumes `in` up to its end. etcd's other fields
/// are varints.
std::optional<std::string_view> take_field(std::string_view& in, std::size_t number) {
  while (!in.empty()) {
    const std::size_t tag = take_varint(in), length = take_varint(in);
    if ((tag & 7U) != 2) continue;
    const std::string_view value = in.substr(0, length);
    in.remove_prefix(value.size());
    if (tag >> 3 == number) return value;
  }
  return std::nullopt;
}

/// Appends the end and the limit to a RangeRequest, which is linearizable by default. etcd counts all keys up to the
/// end whatever the limit, so it gets the nearest end that leaves the result unchanged.
void add_bounds(std::string& request, const bench::RangeQuery& query) {
  add_field(request, 2, bench::key_name(query.key + query.limit));
  request += '\x18';  // limit
  add_varint(request, query.limit);
}

/// Returns whether a RangeResponse has the right keys, with values of this size.
bool has_range(std::string_view message, const bench::RangeQuery& query, std::size_t value_bytes) {
  constexpr std::size_t grpc_prefix_bytes = 5;
  message.remove_prefix(std::min(message.size(), grpc_prefix_bytes));
  std::vector<std::string> found;
  while (auto pair = take_field(message, 2)) {
    found.emplace_back(take_field(*pair, 1).value_or(""));
    if (take_field(*pair, 5).value_or("").size() != value_bytes) return false;
  }
  return query.allows(found) && query.has_loaded(found);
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

void Etcd::ask(std::span<const Request> requests, std::string& out) {
  begin_batch();
  static const std::string put = request_headers("/etcdserverpb.KV/Put");
  static const std::string range = request_headers("/etcdserverpb.KV/Range");
  static const std::string txn = request_headers("/etcdserverpb.KV/Txn");
  awaited_ = static_cast<std::uint32_t>(requests.size());
  streams_.clear();
  for (const auto& [key, query] : requests) {
    streams_.push_back({query});
    const bool reads = spec_.reads || query;
    std::string request;
    add_field(request, 1, key);
    if (query) add_bounds(request, *query);
    if (!reads) add_field(request, 2, spec_.value);
    if (spec_.compares) request = transaction(key, spec_.value, request);
    std::string message(1, '\0');  // not compressed
    add_number(message, request.size(), 4);
    message += request;
    add_frame(out, headers, end_headers, next_stream_, reads ? range : spec_.compares ? txn : put);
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

Etcd::Stream* Etcd::stream_of(const Frame& frame) {
  const std::size_t place = streams_.size() - (next_stream_ - frame.stream) / 2;
  return place < streams_.size() ? &streams_[place] : nullptr;
}

void Etcd::take_data(const Frame& frame, std::string& out) {
  if (Stream* stream = stream_of(frame)) stream->answer += frame.content;
  unacknowledged_ += frame.content.size();
  if (unacknowledged_ < window / 2) return;
  add_frame(out, window_update, 0, 0, window_of(unacknowledged_));
  unacknowledged_ = 0;
}

/// Completes a stream. An error has no message body, and an absent key no value.
void Etcd::end(const Frame& frame) {
  if (awaited_ == 0) return;
  --awaited_;
  const Stream* stream = stream_of(frame);
  const std::size_t least = spec_.reads ? spec_.value.size() : 1;
  if (stream == nullptr || stream->answer.size() < least || (spec_.compares && !succeeded(stream->answer)))
    return fail("etcd refused it, or has no such key");
  if (stream->range && !has_range(stream->answer, *stream->range, spec_.value.size()))
    fail("etcd returned a wrong range; check that the load had the same --keys and --value-size");
}

}  // namespace starling::otherbench
