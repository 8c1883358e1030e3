#include "redis/encoding/dump.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <fstream>
#include <map>

#include <nlohmann/json.hpp>

#include "redis/encoding/value_json.hpp"

namespace starling::redis::dump_test {

Bytes from_hex(const std::string& hex) {
  Bytes bytes;
  for (std::size_t i = 0; i < hex.size(); i += 2) bytes += static_cast<char>(std::stoi(hex.substr(i, 2), nullptr, 16));
  return bytes;
}

/// Returns the type and the value as JSON, or the error's message.
std::string shown(BytesView payload) {
  const auto value = decode_dump(payload);
  if (!value) return value.error().message;
  CHECK(decode_dump(encode_dump(value->type, value->bytes)).value().bytes == value->bytes);
  const auto json = json_of_value(value->type, value->bytes);
  if (value->type != ValueType::string) CHECK(collection_of_json(value->type, json).value() == value->bytes);
  return std::string(name_of(value->type)) + " " + json.dump();
}

TEST_CASE("the payloads of real servers decode, but not once they are damaged, cut or extended") {
  const std::map<std::string, std::string> expected{
      {"text", R"(string "hello")"},
      {"number", R"(string "-70000")"},
      {"compressed", "string \"" + Bytes(300, 'x') + '"'},
      {"hash", R"(hash [["f","v"]])"},
      {"set", R"(set ["7","a","b"])"},
      {"integers", R"(set ["-1099511627776","3"])"},
      {"zset", R"(zset [["a","-inf"],["b",0.1],["c",3.0],["d",1e+300]])"},
      {"list", R"(list ["","0","12","-100","4000","-30000","8000000","-2000000000","-9223372036854775808","007",")" +
                   Bytes(300, 'x') + R"(",")" + Bytes(5000, 'y') + R"(","end"])"},
      {"field_ttl", "hashes with TTLs on their fields are not supported"},
      {"stream", "streams are not supported"},
      {"module", "the types of Redis modules are not supported"},
      {"array", "RDB type 28 is not supported"}};
  const char* path = std::getenv("DUMPS");
  std::ifstream file(path != nullptr ? path : "tests/unit/redis/dumps.txt");
  REQUIRE(file.is_open());
  for (std::string server, name, hex; file >> server >> name >> hex;) {
    Bytes payload = from_hex(hex);
    INFO(server, " ", name, ": ", shown(payload));
    CHECK(shown(payload).starts_with(expected.at(name)));
    const Bytes body = payload.substr(0, payload.size() - 10);
    for (std::size_t size = 0; size < body.size(); ++size) CHECK(!decode_dump(finish_dump(body.substr(0, size))));
    CHECK(!decode_dump(finish_dump(body + '\0')));
    payload[1] ^= 1;
    CHECK(shown(payload) == "DUMP payload version or checksum are wrong");
  }
}

TEST_CASE("an inconsistent payload is refused") {
  for (const std::string hex : {
           "0100",                          // an empty list
           "020201610161",                  // a repeated member
           "05010161000000000000f87f",      // a score that is no number
           "0181ffffffffffffffff0161",      // more elements than bytes
           "00c30281ffffffffffffffff0061",  // more than LZF can expand to
           "00c302032005",                  // a reference before the start
           "0b080000000001000000",          // integers without a width
           "10090900000001000101ff",        // a field without a value
           "14090900000002000101ff",        // a wrong count
           "14090900000001000102ff",        // a wrong size of an entry
       })
    CHECK_MESSAGE(shown(finish_dump(from_hex(hex))) == "Bad data format", hex);
  CHECK(!decode_dump(""));
}

TEST_CASE("a value may fill an atomic key, and no more") {
  for (const std::size_t size : {0U, 63U, 64U, 16'383U, 16'384U, 1U << 20})
    CHECK(decode_dump(encode_dump(ValueType::string, Bytes(size, 'x'))).value().bytes.size() == size);
  CHECK(shown(encode_dump(ValueType::string, Bytes((1U << 20) + 1, 'x'))) == dump_too_large);
  CHECK(shown(encode_dump(ValueType::list, Bytes(128 * 8193, '\x7f'))) == dump_too_large);
}

}  // namespace starling::redis::dump_test
