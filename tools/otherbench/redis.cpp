#include "otherbench/redis.hpp"

#include <fmt/format.h>

#include <charconv>
#include <iterator>
#include <stdexcept>

namespace starling::otherbench {
namespace {

constexpr std::string_view line_end = "\r\n";
constexpr std::string_view wait_for_a_replica = "*3\r\n$4\r\nWAIT\r\n$1\r\n1\r\n$4\r\n5000\r\n";
constexpr std::string_view wait_for_two_syncs = "*4\r\n$7\r\nWAITAOF\r\n$1\r\n1\r\n$1\r\n1\r\n$4\r\n5000\r\n";
constexpr std::uint32_t waitaof_lines = 3;  // an array, the synced local copies, and the synced replicas
constexpr std::uint16_t slots = 16'384;
constexpr std::uint16_t crc_polynomial = 0x1021;  // CRC-16, XMODEM

}  // namespace

std::uint16_t slot_of(std::string_view key) {
  std::uint32_t crc = 0;
  for (const char letter : key) {
    crc ^= static_cast<std::uint32_t>(static_cast<unsigned char>(letter)) << 8;
    for (int bit = 0; bit < 8; ++bit) crc = (crc & 0x8000U) != 0 ? (crc << 1) ^ crc_polynomial : crc << 1;
    crc &= 0xffffU;
  }
  return static_cast<std::uint16_t>(crc % slots);
}

void Redis::ask(std::span<const Request> requests, std::string& out) {
  begin_batch();
  batch_ = static_cast<std::uint32_t>(requests.size());
  awaited_ = batch_ + (spec_.reads ? 0U : 1U + (spec_.waits_for_sync ? waitaof_lines : 0U));
  for (const Request& request : requests) {
    const std::string& key = request.key;
    if (spec_.reads)
      fmt::format_to(std::back_inserter(out), "*2\r\n$3\r\nGET\r\n${}\r\n{}\r\n", key.size(), key);
    else
      fmt::format_to(std::back_inserter(out), "*3\r\n$3\r\nSET\r\n${}\r\n{}\r\n${}\r\n{}\r\n", key.size(), key,
                     spec_.value.size(), spec_.value);
  }
  if (!spec_.reads) out += wait_for_a_replica;
  // WAITAOF alone would ask the replicas before they sync, and then wait up to a second for their next report.
  if (!spec_.reads && spec_.waits_for_sync) out += wait_for_two_syncs;
}

std::size_t Redis::parse(std::string_view in, std::string&) {
  std::size_t done = 0;
  while (awaited_ > 0) {
    const std::size_t end = in.find(line_end, done);
    if (end == std::string_view::npos) break;
    const std::string_view line = in.substr(done, end - done);
    std::size_t next = end + line_end.size();
    if (line.starts_with('$') && line != "$-1") {
      std::size_t length = 0;
      std::from_chars(line.data() + 1, line.data() + line.size(), length);
      next += length + line_end.size();
      if (next > in.size()) break;
    }
    judge(line);
    --awaited_;
    done = next;
  }
  return done;
}

void Redis::judge(std::string_view line) {
  if (spec_.waits_for_sync && !spec_.reads && awaited_ <= waitaof_lines) {
    if (awaited_ == waitaof_lines ? line == "*2" : line.starts_with(':') && line != ":0") return;
    throw std::runtime_error(fmt::format("WAITAOF did not confirm two synced copies within five seconds: {}", line));
  }
  if (line.starts_with('-')) return fail(line.substr(1));
  if (line == "$-1") return fail("the key is not there");
  if (line == ":0") fail("no replica had the writes within five seconds", batch_);
}

}  // namespace starling::otherbench
